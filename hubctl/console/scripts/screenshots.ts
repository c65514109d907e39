// Takes the screenshots of the manual on a real fleet: `ISTHMUS_TEST_PROGRAMS=DIR npm run screenshots -- [DIRECTORY]`.
// With a directory, it saves every screen there instead, in both themes.

import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { launch, newTab } from "../test/support/browser";
import { Fleet } from "../test/support/fleet";
import { ROOT } from "./bundle";

const local = (service: string) => `http://${service}.svc.cluster.local:8080`;
const anywhere = (service: string) => `http://${service}.svc.clusterset.local:8080`;

/** The client, the URL, requests per second, and the share of requests for which the server returns an error. */
const CALLS: [string, string, number, number?][] = [
  ["us-east/web", `${local("storefront.shop")}/home`, 24],
  ["us-east/storefront", `${anywhere("catalog.shop")}/products`, 17],
  ["us-east/storefront", `${anywhere("checkout.shop")}/orders`, 6],
  ["us-east/catalog", `${anywhere("reviews.shop")}/reviews`, 11],
  ["us-east/checkout", `${anywhere("payments.billing")}/charges`, 9],
  ["eu-west/web", `${local("storefront.shop")}/home`, 15],
  ["eu-west/storefront", `${anywhere("catalog.shop")}/products`, 12],
  ["eu-west/storefront", `${anywhere("checkout.shop")}/orders`, 3],
  ["eu-west/catalog", `${anywhere("reviews.shop")}/reviews`, 7],
  ["eu-west/catalog", `${anywhere("search.shop")}/search`, 5, 0.12],
  ["us-west/reviews", `${local("ratings.shop")}/ratings`, 18],
  ["us-west/payments", `${local("ledger.billing")}/entries`, 9],
  ["us-west/payments", `${local("fraud-check.billing")}/score`, 8, 0.02],
];

/** Long enough to fill the default window and to draw a chart. */
const WARM_UP_MS = 100_000;

const SCREENS = {
  graph: "graph",
  clusters: "clusters",
  link: "clusters?link=us-east,us-west",
  services: "services",
  service: "service?name=shop/checkout",
  requests: "requests?watch=1&namespace=shop",
  explain: `explain?from=eu-west/storefront&url=${anywhere("checkout.shop")}/orders`,
  findings: "findings",
  hub: "hub",
};
const IN_MANUAL = ["graph-light", "clusters-dark"];

const [directory] = process.argv.slice(2);
const fleet = new Fleet();
const browser = await launch();
const stop = new AbortController();
const traffic: Promise<void>[] = [];
try {
  await fleet.up(join(import.meta.dirname, "shop.yaml"));
  const url = await fleet.dashboard();
  traffic.push(...CALLS.map((call) => sendUntilStopped(...call)));
  await Promise.race([setTimeout(WARM_UP_MS), ...traffic]);
  for (const colorScheme of ["light", "dark"] as const) {
    const { page, open, errors } = await newTab(browser, url, { colorScheme, deviceScaleFactor: 1.5 });
    for (const [name, screen] of Object.entries(SCREENS)) {
      if (!directory && !IN_MANUAL.includes(`${name}-${colorScheme}`)) continue;
      await open(screen);
      await setTimeout(3000);
      await page.waitForFunction(() => !document.querySelector("[aria-busy]"));
      const path = directory
        ? join(directory, `${name}-${colorScheme}.png`)
        : join(ROOT, `../../docs/images/console-${name}.png`);
      await page.screenshot({ path });
      console.log(path);
    }
    await page.close();
    if (errors.length > 0) throw new Error(errors.join("\n"));
  }
} finally {
  stop.abort();
  await Promise.allSettled([...traffic, browser.close()]);
  await fleet.down();
}

async function sendUntilStopped(workload: string, url: string, rate: number, failing = 0): Promise<void> {
  const client = await fleet.client(workload);
  for (let sent = 1, due = Date.now(); !stop.signal.aborted; sent++) {
    const fails = Math.floor(sent * failing) > Math.floor((sent - 1) * failing);
    await client(url, fails ? { "x-echo-status": 500 } : {});
    due += 1000 / rate;
    await setTimeout(Math.max(0, due - Date.now()));
  }
}
