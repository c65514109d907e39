// The states of clusters on made-up meshes: their labels, and a thousand members.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Cluster } from "../../src/api";
import { type Box, overlap } from "../../src/logic/routing";
import { card, hasRows, notice, panel, screenshot, shows, tile } from "../support/browser";
import { generate, link, member, mesh, running, summary } from "../support/generated";
import { generatedSite } from "../support/site";

const EMPTY = generate({ clusters: 0, services: 0 });
const LAPTOP = { width: 1280, height: 800 };

const start = generatedSite();

const contains = (outer: Box, inner: Box) =>
  inner.x >= outer.x &&
  inner.y >= outer.y &&
  inner.x + inner.width <= outer.x + outer.width &&
  inner.y + inner.height <= outer.y + outer.height;

test("a card has room for a long name and all of its states, and a long scope hides no row", async (t) => {
  const entries = Array.from({ length: 12 }, (_, index) => `storefront-${index}/checkout-api`);
  const scope = { mayExport: entries, mayImport: entries, mayCallAs: entries, peers: ["*"] };
  const clusters = [
    member("prod-eu-west-1", { state: "unreachable", drain: "evacuating: 40 % of its share", scope }),
    member("prod-ap-southeast-2-blue", { state: "stale", drain: "drained" }),
    member("us"),
  ];
  const links = { links: [link("us", "prod-eu-west-1", { state: "down" })], silent: [], problems: [] };
  const { page, open } = await start(t, () => ({ ...EMPTY, "/api/mesh": mesh(clusters), "/api/links": links }));
  await page.setViewportSize(LAPTOP);
  await open("clusters?cluster=prod-eu-west-1");
  await shows(panel(page), /State unreachable, evacuating/);
  await screenshot(page, "long-labels");

  assert.deepEqual(await page.locator(".member :is(.title, .state)").allTextContents(), [
    ...["prod-ap-southeast-2-blue", "stale, drained"],
    ...["prod-eu-west-1", "unreachable, evacuating"],
    ...["us", "live"],
  ]);
  for (const drawn of await page.locator(".member").all()) {
    const [shape, name, state] = await Promise.all(
      [".shape", ".title", ".state"].map((selector) => drawn.locator(selector).boundingBox()),
    );
    assert.ok(shape && name && state && contains(shape, name) && contains(shape, state) && !overlap(name, state));
  }
  assert.equal(await page.locator(".panel-body").evaluate((it) => it.scrollHeight - it.clientHeight), 0);
});

/** A site as the hub alone describes it. Each hundred has one that is dead, one without a summary, and one that is old. */
function site(index: number): Cluster {
  const old = summary({ versions: running("0.6.1") });
  const kinds: Partial<Cluster>[] = [{ state: "dead" }, { state: "unknown" }, { summary: old }];
  return member(`site-${index}`, { connected: false, ...(kinds[index % 100] ?? { summary: summary() }) });
}

test("a thousand sites are a list with the urgent ones first", async (t) => {
  const sites = mesh(Array.from({ length: 1000 }, (_, index) => site(index)));
  const { page, main, open } = await start(t, () => ({ ...EMPTY, "/api/mesh": sites }));
  const members = card(page, "Members");
  await page.setViewportSize(LAPTOP);

  await open("clusters");
  await shows(tile(page, "Clusters"), /1,000 10 dead 10 unknown$/);
  await shows(tile(page, "Requests"), /^Requests –/);
  await shows(members, /site-0 dead .* site-900 dead .* site-1 unknown – no summary .* 20 of 1000/);
  await shows(notice(page, "Queried clusters"), /queries none of 1,000 clusters/);
  await screenshot(page, "sites");

  await page.getByLabel("Name or version").fill("0.6.1 site-70");
  await hasRows(members, ["Cluster", "State", "Version"], [["site-702", "live", "0.6.1"]]);
  await members.getByRole("link").click();
  await shows(panel(page), /Reported by its agent 4 s ago Problems none Versions agent 0\.6\.1 × 1/);

  await open("findings");
  await shows(main, /Some clusters could not be analyzed/);
  await notice(page, "Lost clusters").getByRole("link", { name: "10 clusters are dead" }).click();
  await hasRows(members, ["State"], Array<string[]>(10).fill(["dead"]));
});
