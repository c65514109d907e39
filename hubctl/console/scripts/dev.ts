// Serves the page with generated data: `npm run dev -- [CLUSTERS] [SERVICES]`. A reload builds the source again.

import { generate, LARGE } from "../test/support/generated";
import { serve } from "../test/support/server";
import { bundle } from "./bundle";

const [clusters = LARGE.clusters, services = LARGE.services] = process.argv.slice(2).map(Number);
const { url } = await serve(bundle, () => generate({ clusters, services }, Math.floor(Date.now() / 10_000) % 1000));
console.log(url);
