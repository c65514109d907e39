// The page in a browser, with made-up documents.

import assert from "node:assert/strict";
import { after, before, type TestContext } from "node:test";
import type { Browser } from "playwright-core";
import { bundle } from "../../scripts/bundle";
import { launch, newTab } from "./browser";
import type { Documents } from "./generated";
import { serve } from "./server";

/**
 * Runs a browser for the tests of the calling file. The returned function opens a tab on a server with these documents.
 * The test fails if the page logs an error other than `expected`.
 */
export function generatedSite() {
  let browser: Browser | undefined;
  let files: Map<string, string>;
  before(async () => {
    files = await bundle();
    browser = await launch();
  });
  after(() => browser?.close());

  return async (t: TestContext, documents: () => Documents | Promise<Documents>, expected?: RegExp) => {
    assert.ok(browser);
    const server = await serve(() => Promise.resolve(files), documents);
    const tab = await newTab(browser, server.url);
    t.after(async () => {
      await tab.page.close();
      server.close();
      assert.deepEqual(
        tab.errors.filter((error) => !expected?.test(error)),
        [],
      );
    });
    return { ...tab, server, main: tab.page.getByRole("main") };
  };
}
