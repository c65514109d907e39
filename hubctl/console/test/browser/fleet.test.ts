// Every screen of `hubctl dashboard` on a real fleet, compared with the requests that the test sent.
// The tests share the fleet and run in order: those that send more requests or stop the hub come last.

import assert from "node:assert/strict";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after, afterEach, before, test } from "node:test";
import type { Browser } from "playwright-core";
import {
  card,
  copiedCommands,
  hasMarks,
  hasNodes,
  hasRows,
  launch,
  newTab,
  panel,
  shows,
  type Tab,
  tile,
  until,
} from "../support/browser";
import { type Client, Fleet } from "../support/fleet";

const CART = "http://cart.shop.svc.cluster.local:8080";
const REVIEWS = "http://reviews.shop.svc.clusterset.local:8080";
const LEDGER = "http://ledger.bank.svc.clusterset.local:8080";
/** The longest window, which includes all requests however slow the machine is. */
const ALL = "window=900";

const fleet = new Fleet();
let browser: Browser | undefined;
let tab: Tab;
let web: Client;

async function send(count: number, url: string, status: number) {
  for (let sent = 0; sent < count; sent++) assert.equal(await web(url), status, url);
}

before(async () => {
  browser = await launch();
  const file = (name: string) => join(import.meta.dirname, `${name}.yaml`);
  await fleet.up(file("fleet"));
  for (const cluster of ["east", "west"]) await fleet.hubctl("fleet", "apply", cluster, "--file", file(cluster));
  web = await fleet.client("east/web");
  await send(25, `${CART}/`, 200);
  await send(15, `${REVIEWS}/bytes/1000`, 200);
  await send(5, `${REVIEWS}/status/500`, 500);
  await send(5, `${LEDGER}/`, 403);
  tab = await newTab(browser, await fleet.dashboard());
});

afterEach(() => assert.deepEqual(tab.errors.splice(0), []));

after(async () => {
  await Promise.all([browser?.close(), fleet.down()]);
});

const main = () => tab.page.getByRole("main");

/** Waits until the screen has all its data. On a busy machine, one refresh may exceed hubctl's timeouts. */
function isComplete() {
  return until(async () => {
    assert.doesNotMatch(await main().innerText(), /Loading…/);
    assert.deepEqual(await tab.page.locator(".notice").allTextContents(), []);
  });
}

test("the token leaves the address, survives a reload, and is in no cookie", async () => {
  await tab.open("hub");
  assert.match(tab.page.url(), /^http:\/\/127\.0\.0\.1:\d+\/#\/hub$/);
  await tab.page.reload();
  await isComplete();
  assert.deepEqual(await tab.page.context().cookies(), []);
  assert.equal((await fetch(new URL("/api/mesh", tab.page.url()))).status, 401);
});

test("clusters: the totals, the members and their link", async () => {
  const { page, open } = tab;
  await open(`clusters?${ALL}`);
  await shows(tile(page, "Success"), / 80% 40 of 50$/);
  await shows(tile(page, "Client errors"), / 0% 0 of 50$/);
  await shows(tile(page, "Denied"), / 10% 5 of 50$/);
  await shows(tile(page, "Failed"), / 10% 5 of 50$/);
  await shows(tile(page, "Between clusters"), / 50% /);
  await shows(tile(page, "Mutual TLS"), / 100% /);
  await shows(card(page, "Links").getByRole("row", { name: "east → west" }), /up QUIC east [\d.]+ ms .* 2$/);
  await page.getByRole("img", { name: /^Requests from/ }).waitFor();
  await isComplete();

  await page.getByRole("link", { name: "Cluster west, live" }).click();
  await shows(panel(page), /Trust domain west\.test Gateways 1 Exports 2/);
  await page.getByRole("link", { name: "east → west" }).click();
  await shows(panel(page), /east → west up .* QUIC · RTT .* MTU \d+.* shop\/reviews/);
});

test("graph: each workload in its cluster, with failures and denials", async () => {
  const { page, open } = tab;
  await open(`graph?${ALL}`);
  await hasNodes(page, ["web in east", "cart in east", "reviews in west", "ledger in west"]);
  await hasMarks(page, {
    "reviews in west": /^Failing: 25% failed$/,
    "web in east to reviews in west": /^Failing: 25% failed/,
    "ledger in west": /^Failing: 100% denied$/,
    "web in east to ledger in west": /^Failing: 100% denied/,
  });
  await isComplete();

  await page.getByRole("link", { name: "reviews in west" }).click();
  await shows(panel(page), /Inbound web east .* 75% success · 25% failed 200 × 15 500 × 5 .* No local endpoint/);
  await page.getByLabel("Traffic", { exact: true }).selectOption("Between clusters");
  await hasNodes(page, ["web in east", "reviews in west", "ledger in west"]);
});

test("services: where each runs, and where its requests go", async () => {
  await tab.open(`services?${ALL}&search=shop/`);
  await hasRows(
    main(),
    ["Service", "Clusters", "Ready", "Success", "Between clusters"],
    [
      ["shop/cart", "east", "1 of 1", "100%", "0%"],
      ["shop/reviews", "west", "1 of 1", "75%", "100%"],
    ],
  );
  await isComplete();
});

test("service: shares, clients, bytes, routes and policies", async () => {
  const { page, open } = tab;
  await open(`service?name=shop/reviews&${ALL}`);
  await shows(card(page, "Share by cluster"), /Clients in east .* 100% sent to west: no local endpoint/);
  await hasRows(card(page, "Endpoints"), ["Cluster", "Ready", "Export"], [["west", "1 of 1", "exported"]]);
  await hasRows(card(page, "Clients"), ["Client", "Success", "Denied"], [["shop/web east", "75%", "0%"]]);
  // Fifteen bodies of 1,000 bytes, and some headers and error pages.
  await shows(card(page, "Clients").getByRole("cell").last(), /^(1[5-9]|2\d)(\.\d)? kB$/);
  await isComplete();

  await open(`service?name=shop/cart&${ALL}`);
  await shows(card(page, "Routes"), /\/beta/);
  await open(`service?name=bank/ledger&${ALL}`);
  await hasRows(card(page, "Clients"), ["Client", "Success", "Denied"], [["shop/web east", "0%", "100%"]]);
  await shows(card(page, "Policies"), /no-shop/);
});

test("explain: the route to another cluster and the server's decision", async () => {
  const { page, open } = tab;
  await open("explain");
  await page.getByLabel("From").fill("east/web");
  await page.getByLabel("URL").fill(`${REVIEWS}/`);
  await page.getByRole("button", { name: "Explain" }).click();
  await shows(card(page, "2. Route"), /Forward .*First choice reviews west/);
  await shows(card(page, "3. Policy"), /west\/reviews-1 Allows/);
});

test("findings: the undefined subset", async () => {
  await tab.open("findings?severity=error");
  await shows(main().getByRole("table"), /error .* east .*shop\/cart.*beta/);
  await isComplete();
});

test("hub: the leader, the CAs and the certificates", async () => {
  const { page, open } = tab;
  await open("hub");
  await hasRows(card(page, "Nodes"), ["Node", "Role", "Status"], [["1", "leader", "OK"]]);
  await hasRows(
    card(page, "Cluster CAs"),
    ["Trust domain", "Rotation", "Status"],
    [
      ["east.test", "none", "OK"],
      ["west.test", "none", "OK"],
    ],
  );
  await shows(tile(page, "Root expires"), /in [\d,]+ days/);
  await shows(card(page, "Hub certificates"), /agent east/);
  await isComplete();
});

/** Pastes the commands of a screen into a shell, and returns what each one prints. */
async function runCommands(screen: string): Promise<string[]> {
  await tab.open(screen);
  await isComplete();
  return Promise.all((await copiedCommands(tab.page)).map((line) => text(fleet.start(line).stdout)));
}

test("the commands of a screen print what the screen shows", async () => {
  const servers = (output: string) => ["cart", "reviews", "ledger"].filter((name) => output.includes(name));
  assert.deepEqual((await runCommands(`graph?${ALL}&namespace=shop`)).map(servers), [
    ["cart", "reviews"],
    ["cart", "reviews", "ledger"],
  ]);
  assert.deepEqual((await runCommands(`services?${ALL}&cluster=west&namespace=shop`)).map(servers), [["reviews"]]);
  assert.deepEqual((await runCommands(`service?${ALL}&name=bank/ledger`)).map(servers), [["ledger"]]);
  for (const [screen, expected] of Object.entries({
    [`clusters?${ALL}&cluster=west`]: /west\.test.*east +west +up/s,
    [`explain?from=east/shop/web&url=${LEDGER}/&method=PUT&header=a:%20it's%0A%20%0Ab:2`]: /no-shop/,
    "findings?cluster=east": /beta/,
    hub: /leader.*west\.test.*operator/s,
  })) {
    assert.match((await runCommands(screen)).join(""), expected, screen);
  }
});

/** Sends a request until the live requests list it. The proxies start their taps after the stream has opened. */
async function watchFor(url: string, row: RegExp) {
  const found = card(tab.page, "Requests").getByRole("row", { name: row }).first();
  await until(async () => {
    await web(url);
    await found.waitFor({ timeout: 1000 });
  });
  return found;
}

test("requests: a denial with its rule, without the query string, and its explanation", async () => {
  const { page, open } = tab;
  await open("requests");
  await page.getByLabel("Only denied").check();
  await page.getByRole("button", { name: "Start" }).click();
  await shows(card(page, "Requests"), /Watching/);
  await watchFor(`${LEDGER}/first`, /403 denied GET \/first/);
  await send(1, `${CART}/allowed`, 200);
  const row = await watchFor(`${LEDGER}/accounts?password=secret`, /403 denied GET \/accounts Denied by .*no-shop/);
  await row.click();
  await shows(panel(page), /Client shop\/web east Server bank\/ledger west/);
  assert.doesNotMatch(await page.content(), /secret|\/allowed/);
  await isComplete();

  await page.getByRole("link", { name: "Explain this request" }).click();
  await shows(card(page, "3. Policy"), /west\/ledger-1 Denies .*no-shop/);
});

test("requests: the copied command taps the same proxies with the same filters", async () => {
  await tab.open(
    "requests?cluster=east&namespace=shop&workload=web&service=shop/cart&method=GET&path=/it's&status=2xx",
  );
  const [line] = await copiedCommands(tab.page);
  let printed = "";
  fleet.start(`${line ?? ""} --count 2`).stdout.on("data", (data) => (printed += String(data)));
  await until(async () => {
    for (const url of [`${CART}/other`, `${CART}/it's`]) await web(url);
    assert.match(printed, /^(\S+ east\/shop\/web-1 -> .*\/it's 200 .*\n){2}$/);
  });
});

test("without the hub, the console still shows the clusters and new traffic", async () => {
  const { page, open } = tab;
  await fleet.hubctl("fleet", "kill", "hub-1");
  await send(10, `${REVIEWS}/status/500`, 500);
  await open(`clusters?${ALL}`);
  await shows(page.getByRole("banner"), /Hub unavailable/);
  await shows(main(), /Some data is missing from the hub/);
  await shows(tile(page, "Clusters"), /^Clusters 2 /);
  await shows(card(page, "Links"), /east → west up/);

  await page.getByRole("link", { name: "Graph" }).click();
  await page.locator(".node").getByText("50% failed").last().waitFor();
  await page.getByRole("link", { name: "Hub" }).click();
  await shows(tile(page, "Leader"), /None/);
  await open("requests?watch=1&service=shop/reviews");
  await watchFor(`${REVIEWS}/after`, /200 GET \/after/);
});
