// Headless Chromium, and ways to read the page.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from "playwright-core";

/** How long a condition may take to become true. Only a failing test waits this long. */
const TIMEOUT_MS = 60_000;

export function launch(): Promise<Browser> {
  const directories = process.env.PATH?.split(delimiter) ?? [];
  const executablePath = directories.map((directory) => join(directory, "chromium")).find((path) => existsSync(path));
  assert.ok(executablePath, "chromium is not on the PATH\nhint: install the Debian package chromium");
  // The fleet must be stopped too, so signals are not left to Playwright, which would exit the process.
  return chromium.launch({ executablePath, handleSIGINT: false, handleSIGTERM: false });
}

export interface Tab {
  page: Page;
  /** Uncaught exceptions, logged errors, and requests to other origins, which are blocked. */
  errors: string[];
  /** Loads a screen such as `graph?cluster=east`, as a link from outside the page would. */
  open: (screen: string) => Promise<void>;
}

export async function newTab(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<Tab> {
  const { origin } = new URL(url);
  const page = await browser.newPage({ viewport: { width: 1360, height: 800 }, ...options });
  page.setDefaultTimeout(TIMEOUT_MS);
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  await page.route(
    (target) => target.origin !== origin,
    (route) => {
      errors.push(`request to ${route.request().url()}`);
      return route.abort();
    },
  );
  const open = async (screen: string) => {
    await page.goto("about:blank");
    await page.goto(`${url}#/${screen}`);
  };
  return { page, errors, open };
}

/** Waits until the assertions of `check` hold. After the timeout, it fails with the last error. */
export async function until(check: () => Promise<void> | void, timeoutMs = TIMEOUT_MS): Promise<void> {
  const deadline = Date.now() + timeoutMs;
  for (;;) {
    try {
      await check();
      return;
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await setTimeout(100);
    }
  }
}

/** Waits until an element's text, with each run of white space as one space, matches a pattern. */
export function shows(element: Locator, pattern: RegExp): Promise<void> {
  return until(async () => assert.match((await element.innerText()).replace(/\s+/g, " "), pattern));
}

/** Waits until the table in `parent` has exactly these rows in these columns. */
export function hasRows(parent: Locator, titles: string[], expected: string[][]): Promise<void> {
  return until(async () => {
    const [header = [], ...rows] = await parent
      .locator("tr")
      .evaluateAll((all: HTMLTableRowElement[]) =>
        all.map((row) => [...row.cells].map((cell) => cell.innerText.replace(/\s+/g, " ").trim())),
      );
    const actual = rows.map((row) => titles.map((title) => row[header.indexOf(title)]));
    assert.deepEqual(actual, expected);
  });
}

/** Waits until the service graph has exactly these nodes, in any order. */
export function hasNodes(page: Page, expected: string[]): Promise<void> {
  return until(async () => {
    const names = await graphNodes(page).evaluateAll((all) => all.map((node) => node.ariaLabel));
    assert.deepEqual(names.sort(), expected.toSorted());
  });
}

/** Waits until the graph marks exactly these nodes and arrows, by name, for reasons that match the patterns. */
export function hasMarks(page: Page, expected: Record<string, RegExp>, timeoutMs?: number): Promise<void> {
  return until(async () => {
    const marked = await page.locator(".drawing :is(.node, .arrow-label):is(.warn, .bad)").evaluateAll((all) =>
      all.map((it) => ({
        name: it.ariaLabel ?? "",
        reason: it.ariaDescription ?? "",
        hasSymbol: it.querySelector(".glyph:is(.warning, .failing)") !== null,
      })),
    );
    const seen = JSON.stringify(marked);
    assert.deepEqual(marked.map(({ name }) => name).sort(), Object.keys(expected).sort(), seen);
    for (const { name, reason, hasSymbol } of marked) assert.ok(hasSymbol && expected[name]?.test(reason), seen);
  }, timeoutMs);
}

/** Saves the page if ISTHMUS_SCREENSHOTS names a directory. */
export async function screenshot(page: Page, name: string): Promise<void> {
  const directory = process.env.ISTHMUS_SCREENSHOTS;
  if (directory) await page.screenshot({ path: join(directory, `${name}.png`), fullPage: true });
}

/** The commands that the copy buttons of the screen put on the clipboard. */
export async function copiedCommands(page: Page): Promise<string[]> {
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.locator(".command").first().waitFor();
  const copied = [];
  for (const command of await page.locator(".command").all()) {
    await command.getByRole("button").click();
    const shown = await command.locator("code").textContent();
    await until(async () => assert.equal(await page.evaluate(() => navigator.clipboard.readText()), shown));
    copied.push(shown ?? "");
  }
  return copied;
}

export const graphNodes = (page: Page) => page.getByRole("group", { name: /^Service graph/ }).getByRole("link");
export const card = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
export const tile = (page: Page, name: string) => page.getByRole("group", { name, exact: true });
export const notice = (page: Page, name: string) => page.getByRole("status", { name, exact: true });
export const panel = (page: Page) => page.getByRole("complementary");
