// Writes dist/. With --check, writes nothing and fails if dist/ differs from what the source builds.

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { bundle, ROOT } from "./bundle";

const directory = join(ROOT, "dist");
for (const [name, content] of await bundle()) {
  const path = join(directory, name);
  // An unchanged file keeps its modification time, so that Cargo does not rebuild hubctl.
  if (content === (await readFile(path, "utf8").catch(() => null))) continue;
  if (process.argv.includes("--check")) {
    console.error(`error: dist/${name} is out of date\nhint: run \`npm run build\` and commit the result`);
    process.exitCode = 1;
  } else {
    await mkdir(directory, { recursive: true });
    await writeFile(path, content);
  }
}
