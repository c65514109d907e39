// Scopes, denials and outages on a real fleet, as every screen shows them. The tests share the fleet and run in order.
// If ISTHMUS_SCREENSHOTS names a directory, the tests save what they see there.

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import type { Browser } from "playwright-core";
import {
  card,
  hasRows,
  launch,
  newTab,
  notice,
  panel,
  screenshot,
  shows,
  type Tab,
  tile,
  until,
} from "../support/browser";
import { type Client, Fleet } from "../support/fleet";

const CART = "http://cart.shop.svc.clusterset.local:8080/";
const REVIEWS = "http://reviews.shop.svc.clusterset.local:8080/";
const ALL = "window=900";
const VIEWPORT = { viewport: { width: 1280, height: 800 } };

const fleet = new Fleet();
let browser: Browser | undefined;
let tab: Tab;
let web: Client;

const file = (name: string) => join(import.meta.dirname, `${name}.yaml`);

before(async () => {
  browser = await launch();
  await fleet.up(file("outages"));
  web = await fleet.client("east/web");
  tab = await newTab(browser, await fleet.dashboard(), VIEWPORT);
});

afterEach(() => assert.deepEqual(tab.errors.splice(0), []));

after(async () => {
  await Promise.all([browser?.close(), fleet.down()]);
});

const main = () => tab.page.getByRole("main");
const explain = (from: string, url: string) => tab.open(`explain?from=${from}&url=${url}`);
const hasStates = ({ page }: Tab, rows: string[][]) => hasRows(card(page, "Members"), ["Cluster", "State"], rows);

function scopeSite(mayImport: string, mayCallAs: string) {
  const lists = ["--may-export=", `--may-import=${mayImport}`, `--may-call-as=${mayCallAs}`, "--peers=*"];
  return fleet.hubctl("cluster", "scope", "site", ...lists);
}

/** Sends a request until the live requests list it. */
function watchFor(client: Client, url: string, row: RegExp) {
  return until(async () => {
    await client(url);
    await card(tab.page, "Requests").getByRole("row", { name: row }).first().waitFor({ timeout: 1000 });
  });
}

test("with only the hub's credential, the console lists the members and their summaries", async () => {
  assert.ok(browser);
  const remote = await newTab(browser, await fleet.dashboardOfHub(), VIEWPORT);

  await remote.open("clusters?cluster=west");
  await hasStates(remote, [
    ["east", "live"],
    ["site", "live"],
    ["west", "live"],
  ]);
  await shows(panel(remote.page), /Reported by its agent .* agent \d+\.\d+\.\d+\S* × 1/);
  await shows(notice(remote.page, "Queried clusters"), /queries none of 3 clusters/);
  await screenshot(remote.page, "only-the-hub");

  await remote.open("hub");
  await hasRows(card(remote.page, "Nodes"), ["Role"], [["leader"]]);
  assert.deepEqual(remote.errors, []);
  await remote.page.close();
});

test("each URL that Explain suggests has an explanation", async () => {
  await tab.open("explain");
  const options = tab.page.locator("#url-options option");
  await until(async () => assert.equal(await options.count(), 3));

  for (const url of await options.evaluateAll((all: HTMLOptionElement[]) => all.map((it) => it.value))) {
    await explain("east/web", url);
    await shows(card(tab.page, "2. Route"), /^2\. Route Forward /);
  }
});

test("a denial is explained by the identity and the field, and the button asks again", async () => {
  const { page } = tab;
  await fleet.hubctl("fleet", "apply", "west", "--file", file("only-post"));
  await explain("east/web", REVIEWS);
  await shows(card(page, "1. Request"), /Identity spiffe:\/\/east\.test\/ns\/shop\/sa\/web/);
  await shows(card(page, "3. Policy"), /Denies .*only-post spec\.rules\[0\] fails on to\.operation\.methods denied/);
  await shows(card(page, "Full report"), /identity spiffe:/);
  await screenshot(page, "denial");

  // While updates are paused, only the button can bring a new answer.
  await page.getByRole("button", { name: "Pause updates" }).click();
  await fleet.hubctl("fleet", "delete", "west", "--file", file("only-post"));
  await page.getByRole("button", { name: "Explain" }).click();
  await shows(card(page, "3. Policy"), /west\/reviews-1 Allows/);
});

test("a call outside may-call-as is a denial", async () => {
  const { page, open } = tab;
  await scopeSite("shop", "");
  await explain("site/till", CART);
  await shows(card(page, "3. Policy"), /Other clusters deny this client.* Denies .*outside may-call-as/);

  const till = await fleet.client("site/till");
  await open("requests?watch=1&denied=true&cluster=site");
  await watchFor(till, CART, /403 denied GET \/ Denied by .*scope/);

  await open(`services?${ALL}&show=errors`);
  await hasRows(main(), ["Service", "Denied"], [["shop/cart", "100%"]]);
  await open(`clusters?${ALL}`);
  await shows(tile(page, "Denied"), / 100% /);
  await shows(tile(page, "Client errors"), / 0% /);
  await open(`graph?${ALL}&show=errors`);
  await page.locator(".arrow-label[aria-description*='100% denied']").waitFor();
  await screenshot(page, "scope-denial");

  const stat = await fleet.hubctl("stat", "edge", "--from", "site", "--window", "15m", "-o", "json");
  assert.match(stat, /"denied": [1-9]/);
  assert.doesNotMatch(stat, /"clientErrors": [1-9]/);
});

test("a call outside may-import has the scope as its reason", async () => {
  await scopeSite("shop/cart", "shop");
  await until(async () => {
    const printed = await fleet.hubctl("explain", "--from", "site/till", "--to", REVIEWS);
    assert.match(printed, /- shop\/reviews is outside may-import in the scope of site/);
  });

  await explain("site/till", REVIEWS);
  await shows(
    card(tab.page, "2. Route"),
    /^2\. Route Reject shop\/reviews is outside may-import in the scope of site$/,
  );
});

test("every screen says that an exporter is dead", async () => {
  const { page, open } = tab;
  assert.equal(await web(REVIEWS), 200);
  await open(`graph?${ALL}`);
  await page.getByRole("link", { name: "reviews in west" }).waitFor();
  await fleet.cluster("kill", "west");

  await shows(notice(page, "Lost clusters"), /^west is dead$/);
  await page.locator(".node.bad[aria-label='reviews in west'][aria-description*='cluster dead']").waitFor();
  await screenshot(page, "dead-graph");
  for (const screen of ["clusters", "services", "requests", "findings", "hub"]) {
    await open(screen);
    await shows(notice(page, "Lost clusters"), /^west is dead$/);
  }

  await open(`service?name=shop/reviews&${ALL}`);
  await hasRows(card(page, "Endpoints"), ["Cluster", "Ready"], [["west · dead", "0 of 1"]]);
  await screenshot(page, "dead-service");
  await explain("east/web", REVIEWS);
  await shows(card(page, "2. Route"), /^2\. Route Fails: west is dead .* west · dead/);
  await screenshot(page, "dead-explain");
});

test("live requests resume when their cluster returns", async () => {
  const { page, open } = tab;
  await fleet.cluster("start", "west");
  await open("requests?watch=1&cluster=west");
  await watchFor(web, `${REVIEWS}before`, /200 GET \/before/);

  await fleet.cluster("kill", "west");
  await shows(main(), /Some data is missing from west/);
  await fleet.cluster("start", "west");
  await watchFor(web, `${REVIEWS}after`, /200 GET \/after/);
  await page.getByText("Some data is missing").waitFor({ state: "detached" });
});

test("a cluster that exports nothing is dead, and its link is down", async () => {
  const { page, open } = tab;
  await open("clusters");
  await shows(card(page, "Links"), /site → east up/);
  await fleet.cluster("kill", "site");

  await shows(notice(page, "Lost clusters"), /^site is dead$/);
  await shows(card(page, "Links"), /site → east down/);
  await shows(tile(page, "Clusters"), /3 2 of 3 links up 1 dead/);
  await screenshot(page, "dead-importer");
});

test("a drained cluster whose agent is dead shows both", async () => {
  await fleet.hubctl("fleet", "kill", "west/agent");
  await fleet.hubctl("drain", "west", "--over", "1s");
  await tab.open("clusters");
  await shows(tab.page.getByRole("region", { name: "Cluster map" }), /west stale, drained/);
});

test("without the hub, drains, evacuations and scopes are the last known ones", async () => {
  assert.ok(browser);
  const marked = [
    ["east", "unknown, evacuating"],
    ["west", "unknown, drained"],
    ["site scoped", "unknown"],
  ];
  await fleet.hubctl("drain", "east", "--all", "--over", "1h", "--force");
  await tab.open("clusters");
  await shows(card(tab.page, "Members"), /east evacuating/);
  await fleet.hubctl("fleet", "kill", "hub-1");

  await shows(notice(tab.page, "Last known marks"), /last known ones, from \d+ s ago/);
  await hasStates(tab, marked);
  await screenshot(tab.page, "without-hub");

  // A console that has never seen the hub learns them from the agents.
  const late = await newTab(browser, await fleet.dashboard(), VIEWPORT);
  await late.open("clusters");
  await shows(notice(late.page, "Last known marks"), /that the agents last received/);
  await hasStates(late, marked);
});
