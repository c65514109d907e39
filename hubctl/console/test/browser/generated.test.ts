// Sizes, states and names that a fleet on one machine cannot provide.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Explanation } from "../../src/api";
import { parseLocation } from "../../src/logic/location";
import { type Box, overlap } from "../../src/logic/routing";
import { HIDDEN } from "../../src/logic/visible";
import {
  card,
  graphNodes,
  hasMarks,
  hasNodes,
  hasRows,
  panel,
  screenshot,
  shows,
  tile,
  until,
} from "../support/browser";
import {
  type Documents,
  edge,
  generate,
  LARGE,
  link,
  mesh,
  rates,
  summary,
  tapEvent,
  traffic,
  unmeshedClient,
} from "../support/generated";
import { generatedSite } from "../support/site";

const SMALL = generate({ clusters: 2, services: 3 });

const start = generatedSite();

test("20 clusters and 500 services can be filtered, grouped and searched", async (t) => {
  const large = generate(LARGE);
  const { page, main, open } = await start(t, () => large);
  await open("clusters");
  await shows(tile(page, "Clusters"), /20 54 of 57 links up/);
  assert.equal(await page.getByRole("link", { name: /^Cluster / }).count(), 20);
  await shows(card(page, "Links").getByRole("row").nth(1), /down/);

  await page.getByRole("link", { name: "Services" }).click();
  await shows(main, /500 services.*50 of 500/);
  await page.getByLabel("Filter by name").fill("payments-2/ ledger");
  await hasRows(main, ["Service"], [["payments-2/ledger-1"], ["payments-2/ledger-2"]]);

  await page.getByRole("link", { name: "Graph" }).click();
  await shows(main, /Grouped by namespace, clusters merged/);
  assert.equal(await graphNodes(page).count(), 25);
  await page.getByRole("link", { name: "checkout-1", exact: true }).click();
  await page.getByRole("link", { name: "Show workloads" }).click();
  await page.getByRole("link", { name: "ledger-2", exact: true }).click();
  assert.equal(await graphNodes(page).count(), 23);
  await page.getByRole("link", { name: "Show clusters" }).click();
  await page.getByRole("link", { name: "ledger-2 in " }).waitFor();
  await page.getByLabel("Filter by name").clear();
  await page.getByLabel("Cluster", { exact: true }).selectOption("eu-west-1");
  await page.getByRole("link", { name: "web-1 in eu-west-1" }).waitFor();
  assert.equal(await graphNodes(page).count(), 6);

  await open("graph?group=workload");
  await shows(main, /Showing 80 of 1497 connections/);
  const failing = large["/api/traffic"].edges.filter((it) => it.rates.failures > 0);
  assert.equal(await page.locator(".arrow-label[aria-description*='% failed']").count(), failing.length);

  await page.getByRole("button", { name: "Search" }).click();
  await page.getByRole("dialog").getByRole("combobox").fill("shipping-5 store-2");
  await page.getByRole("option", { name: "shipping-5/store-2" }).click();
  await shows(main, /store-2 Service in shipping-5/);
});

test("each screen says what is missing in an empty mesh", async (t) => {
  const { main, open } = await start(t, () => generate({ clusters: 0, services: 0 }));
  for (const [screen, text] of Object.entries({
    clusters: /No clusters yet.*No history yet.*No links/,
    graph: /No traffic in this time window/,
    services: /No services yet/,
    "service?name=a/b": /No cluster has a Service with this name/,
    requests: /Not watching/,
    explain: /Choose a client and a URL/,
    findings: /No findings/,
    hub: /Nodes up – Leader – .*No node status is available/,
    unknown: /Page not found/,
  })) {
    await open(screen);
    await shows(main, text);
  }
});

test("a screen shows that it is loading, and then its data", async (t) => {
  let answer: (documents: Documents) => void = () => undefined;
  const documents = new Promise<Documents>((resolve) => (answer = resolve));
  const { page, main, open } = await start(t, () => documents);
  await open("services");
  await shows(main, /Loading…/);
  await shows(page.getByRole("banner"), /Connecting/);
  answer(SMALL);
  await shows(main, /3 services/);
});

test("partial data is shown with what is missing", async (t) => {
  const problems = [{ cluster: "us-east-1", message: "the agent did not answer" }];
  const { page, main, open } = await start(t, () => ({
    ...SMALL,
    "/api/traffic": { ...SMALL["/api/traffic"], problems },
  }));
  await open("graph");
  await page.getByText("Some data is missing from us-east-1").click();
  await shows(main, /us-east-1: the agent did not answer/);
  assert.equal(await graphNodes(page).count(), 6);
});

test("an error shows its hint, keeps old data, and clears by itself", async (t) => {
  let documents: Documents = { ...SMALL, "/api/traffic": undefined };
  const { page, main, server, open } = await start(t, () => documents, /^Failed to load resource/);
  const alert = page.getByRole("alert");
  await open("graph");
  await shows(alert, /Error: no generated data for \/api\/traffic Hint: use a fleet/);
  await shows(main, /Not available/);
  documents = SMALL;
  await alert.waitFor({ state: "detached" });
  server.close();
  await shows(alert, /cannot reach hubctl.*The data below is out of date/);
  await shows(page.getByRole("banner"), /Disconnected/);
  assert.equal(await graphNodes(page).count(), 6);
});

test("a document that cannot be displayed leaves the other screens usable", async (t) => {
  const { page, main, open } = await start(t, () => ({ ...SMALL, "/api/hub": { problems: [] } as never }), /TypeError/);
  await open("hub");
  await shows(page.getByRole("alert"), /cannot display this screen/);
  await page.getByRole("link", { name: "Services" }).click();
  await shows(main, /3 services/);
});

test("the graph follows the rates without moving its nodes", async (t) => {
  let measured = rates(5);
  const { page, open } = await start(t, () => ({
    ...SMALL,
    "/api/traffic": traffic([edge("a/shop/web", "b/shop/cart", measured)]),
  }));
  await open("graph");
  await hasNodes(page, ["web in a", "cart in b"]);
  await page.getByText("5/s").first().waitFor();
  const place = await graphNodes(page).first().boundingBox();
  measured = rates(70, { successRate: 0.5 });
  await hasMarks(page, { "cart in b": /50% failed/, "web in a to cart in b": /50% failed/ });
  assert.deepEqual(await graphNodes(page).first().boundingBox(), place);
});

test("labels keep apart where arrows cross, also when they grow", async (t) => {
  let measured = rates(5);
  const calls = ["1", "2", "3"].flatMap((from) =>
    ["1", "2", "3"].map((to) => [`a/shop/web-${from}`, `b/shop/db-${to}`]),
  );
  const edges = () => calls.map(([from = "", to = ""]) => edge(from, to, measured, { server: rates(5) }));
  const { page, open } = await start(t, () => ({ ...SMALL, "/api/traffic": traffic(edges()) }));
  const keepApart = (text: string) =>
    until(async () => {
      assert.equal(await page.locator(".arrow-label", { hasText: text }).count(), calls.length);
      const boxes = await page
        .locator(".arrow-label, .node")
        .evaluateAll((all) => all.map((it) => it.getBoundingClientRect().toJSON() as Box));
      assert.ok(boxes.every((a) => boxes.every((b) => a === b || !overlap(a, b))));
    });

  await open("graph");
  await keepApart("5/s");
  measured = rates(5, { successRate: 0.333, denied: 100 });
  await keepApart("client: 66.7% failed");
});

test("live requests can be started again after their stream has ended", async (t) => {
  const { page, open } = await start(t, () => ({ ...SMALL, "/api/tap": [{ type: "event", event: tapEvent() }] }));
  await open("requests?watch=1");
  await shows(card(page, "Requests"), /Stream ended 1 event /);
  await page.getByRole("button", { name: "Start" }).click();
  await shows(card(page, "Requests"), /Stream ended 2 events /);
});

test("the keyboard moves from a request to its details and back, and the list holds still", async (t) => {
  const items = ["/a", "/b", "/c"].map((path) => ({ type: "event" as const, event: tapEvent({ path }) }));
  const { page, open } = await start(t, () => ({ ...SMALL, "/api/tap": items }));
  const log = card(page, "Requests");
  await open("requests?watch=1");
  await log.getByRole("button").first().press("Enter");
  await shows(panel(page), /GET \/c/);
  await page.keyboard.press("Tab");
  assert.equal(await page.locator(":focus").getAttribute("aria-label"), "Close details");
  await page.keyboard.press("Escape");
  await shows(log.locator("tr:focus-within"), /GET \/c/);

  // Resuming opens the stream again, which delivers the three requests a second time.
  await log.getByRole("button").first().click();
  await page.getByRole("button", { name: "Pause updates" }).click();
  await shows(log, /^Paused/);
  await page.getByRole("button", { name: "Resume updates" }).click();
  await shows(log, /6 events/);
  assert.equal(await log.getByRole("button").count(), 3);
  await page.getByRole("button", { name: "Close details" }).press("Enter");
  await until(async () => assert.equal(await log.getByRole("button").count(), 6));
});

test("a request that an external authorizer decides is not shown as allowed", async (t) => {
  const documents = named("a");
  assert.ok(documents["/api/explain"]);
  documents["/api/explain"].servers = { "west/cart-1": { authorization: { outcome: {}, ask: [{ name: "opa" }] } } };
  const { page, open } = await start(t, () => documents);
  await open("explain?from=a&url=a");
  await shows(card(page, "3. Policy"), /west\/cart-1 Depends on opa$/);
});

test("the time window is disabled where it has no effect", async (t) => {
  const { page, open } = await start(t, () => SMALL);
  for (const [screen, disabled] of Object.entries({ "service?name=a/b": false, findings: true })) {
    await open(screen);
    assert.equal(await page.getByLabel("Time window").isDisabled(), disabled, screen);
  }
});

const MARKUP = `<img src=x onerror="alert(1)">'&amp;#?%`;

/** Documents in which every name and message is `text`. */
function named(text: string): Documents {
  const call = { ...edge(`${text}/${text}/${text}`, `b/${text}/${text}`), reason: text };
  const { service, source, destination } = call;
  const problems = [{ cluster: text, message: text }];
  const clusters = [{ cluster: text, endpoints: 1, ready: 1, exported: true }];
  const scope = { mayExport: [text], mayImport: [text], mayCallAs: [text], peers: [text] };
  const member = {
    trustDomain: text,
    state: "live" as const,
    unreachableFrom: [text],
    connected: true,
    scope,
    copies: [text],
    summary: summary({
      versions: [{ component: text, version: text, processes: 1 }],
      unreachable: [text],
      rejectedObjects: [text],
      rejectedObjectCount: 1,
    }),
  };
  const members = [text, "b"].map((cluster) => ({ cluster, ...member }));
  const finding = { cluster: text, code: text, object: text, path: text, message: text, hint: text };
  const decision: Explanation["decision"] = {
    ...{ host: text, port: 80, request: text, because: [text] },
    decision: { revision: 1, service, protocol: text, outcome: { outcome: "refuse" } },
  };
  return {
    ...SMALL,
    "/api/mesh": { ...mesh(members), meshId: text, version: text, problems },
    "/api/links": { links: [link(text, "b", { services: [call] })], silent: [], problems },
    "/api/traffic": { ...traffic([call]), problems },
    "/api/services": { services: [{ service, clusters, ports: [text] }], problems },
    "/api/service": {
      ...{ service, clusters, ports: [text], problems },
      routes: [{ cluster: text, host: text, rule: text, matches: text, action: text }],
      policies: [{ cluster: text, policy: text, object: text, says: text }],
    },
    "/api/tap": [
      { type: "event", event: tapEvent({ source, destination, service, path: text, deniedBy: text, error: text }) },
    ],
    "/api/explain": {
      from: text,
      to: text,
      text,
      callerIdentity: text,
      decision,
      servers: { [text]: { because: [text] } },
      unmeshedClient: unmeshedClient({ pod: text, gateway: text, claimedIdentity: text, denied: text }),
    },
    "/api/findings": { findings: [{ ...finding, severity: "error" }], problems },
    "/api/hub": { nodes: [{ address: text, error: text }], certificates: [], authorities: [], problems },
  };
}

test("markup in names is text, and long names do not widen the page", async (t) => {
  const text = MARKUP + "x".repeat(250);
  const { page, main, open } = await start(t, () => named(text));
  const name = encodeURIComponent(text);
  for (const screen of [
    `clusters?cluster=${name}`,
    `graph?node=b/${name}/${name}`,
    `services?search=${name}`,
    `service?name=${name}/${name}`,
    "requests?watch=1",
    `explain?from=${name}&url=${name}`,
    "findings",
    "hub",
  ]) {
    await open(screen);
    await main.locator("td, dd").getByText(text).first().waitFor();
    await until(async () => assert.equal(await page.getByText("Loading…").count(), 0));
    assert.equal(await page.locator("[onerror]").count(), 0, screen);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 0, screen);
  }
  await open("services");
  await main.getByRole("link").click();
  await until(async () => assert.equal(await page.getByRole("heading", { level: 1 }).innerText(), text));
});

test("control and bidirectional characters are shown as escapes, and links keep the original", async (t) => {
  const text = "a\u202eb\x1b\x9b\u2066\tc";
  const escaped = String.raw`a\u{202e}b\u{1b}\u{9b}\u{2066}\u{9}c`;
  const documents = named(text);
  assert.ok(documents["/api/explain"]);
  documents["/api/explain"].text = `first\n${text}`;
  const { page, main, open } = await start(t, () => documents);
  const name = encodeURIComponent(text);
  for (const screen of [
    `clusters?cluster=${name}`,
    `graph?node=b/${name}/${name}&cluster=${name}&search=${name}`,
    `services?search=${name}&namespace=${name}`,
    `service?name=${name}/${name}`,
    `requests?watch=1&path=${name}`,
    "findings",
    "hub",
    `explain?from=${name}&url=${name}&header=x:${name}%0Ay:1`,
  ]) {
    await open(screen);
    await main.locator("td, dd").getByText(escaped).first().waitFor();
    await until(async () => assert.equal(await page.getByText("Loading…").count(), 0));
    const shown = await page.evaluate(() => [
      document.title,
      new XMLSerializer().serializeToString(document.querySelector("#app") ?? document),
      ...[...document.querySelectorAll("input")].map((input) => input.value),
    ]);
    assert.deepEqual(shown.join("").replaceAll("\ny:1", "").match(HIDDEN), null, screen);
  }
  assert.equal(await page.locator("pre").innerText(), `first\n${escaped}`);
  assert.equal(await page.getByLabel("Headers").inputValue(), `x:${escaped}\ny:1`);

  const parameter = (key: string) => parseLocation(new URL(page.url()).hash).params[key];
  await page.getByLabel("Method").fill("PUT");
  await page.getByRole("button", { name: "Explain" }).click();
  await until(() => assert.deepEqual(["method", "from", "header"].map(parameter), ["PUT", text, `x:${text}\ny:1`]));
  await open("services");
  await page.getByLabel("Cluster", { exact: true }).selectOption({ label: escaped });
  await until(() => assert.equal(parameter("cluster"), text));
  await main.getByRole("link").click();
  await until(() => assert.equal(parameter("name"), `${text}/${text}`));
});

test("a service has a row for each version and protocol, with both views where they differ", async (t) => {
  const service = "shop/cart";
  const edges = [
    edge("a/shop/web", "a/shop/cart-v1", rates(1, { failures: 30 }), { service, server: rates(1) }),
    edge("a/shop/web", "a/shop/cart-v1", rates(0, { connections: 5, plaintext: 5 }), { service, protocol: "tcp" }),
    edge("a/shop/web", "a/shop/cart-v2", rates(1, { clientErrors: 15, denied: 45 }), { service }),
  ];
  const { page, open } = await start(t, () => ({ ...SMALL, "/api/traffic": traffic(edges) }));
  await open(`service?name=${service}`);
  await hasRows(
    card(page, "Versions"),
    ["Version", "Success", "Client errors", "Denied", "Failed"],
    [
      ["v1", "100%", "0%", "0%", "0%"],
      ["v2 75% denied", "0%", "25%", "75%", "0%"],
    ],
  );
  await hasRows(
    card(page, "Responses"),
    ["Protocol", "Responses"],
    [
      ["HTTP", "Client: 50% success · 50% failed 200 × 30 500 × 30 Server: 100% success 200 × 60"],
      ["HTTP", "25% client errors · 75% denied 403 × 45 404 × 15"],
      ["TCP no mTLS", "100% success"],
    ],
  );
});

test("a client without a sidecar is named, and its calls are plain text", async (t) => {
  const call = edge("east/billing/worker", "west/shop/cart", rates(1, { plaintext: 60, claimed: 60 }));
  const { page, open } = await start(t, () => ({
    ...SMALL,
    "/api/traffic": traffic([call]),
    "/api/tap": [{ type: "event", event: tapEvent({ source: call.source, mtls: false, claimed: true }) }],
  }));
  await open("clusters");
  await shows(tile(page, "Mutual TLS"), / 0% 60 in plain text, 60 of them identified by address/);
  await screenshot(page, "unmeshed-clusters");

  await open("graph?node=west/shop/cart");
  const arrow = page.getByRole("img", { name: "worker in east to cart in west" });
  await arrow.locator("text", { hasText: "identified by address" }).waitFor();
  assert.equal(await arrow.getAttribute("aria-description"), "No mTLS. identified by address");
  await shows(panel(page), /worker east no mTLS identified by address/);
  await screenshot(page, "unmeshed-graph");

  await open("service?name=shop/cart");
  await hasRows(
    card(page, "Responses"),
    ["Client", "Protocol"],
    [["billing/worker east", "HTTP no mTLS identified by address"]],
  );

  await open("requests?watch=1");
  await hasRows(card(page, "Requests"), ["Client"], [["billing/worker east identified by address"]]);
  await page.getByTitle("Show details").click();
  await shows(panel(page), /Security Plain text to the gateway, identified by address/);
  await screenshot(page, "unmeshed-requests");
});

test("an explanation has the gateway's decision on a client without a sidecar", async (t) => {
  const explanation: Explanation = {
    ...{ from: "east/billing/worker", to: "cart.shop:80", text: "", servers: { "west/cart-1": {} } },
    callerIdentity: "spiffe://east.demo/ns/isthmus-system/sa/gateway",
    decision: {
      ...{ host: "cart.shop.svc.clusterset.local", port: 80 },
      decision: { revision: 1, service: "shop/cart", protocol: "tcp", outcome: { outcome: "forward", tiers: [] } },
    },
  };
  const { page, open } = await start(t, () => ({ ...SMALL, "/api/explain": explanation }));
  const [client, route] = [card(page, "Client without a sidecar"), card(page, "2. Route")];
  const screen = "explain?from=east/billing/worker&url=cart.shop:80";
  await open(screen);
  await shows(route, /Forward/);
  assert.equal(await client.count(), 0);

  explanation.unmeshedClient = unmeshedClient();
  await open(screen);
  await shows(client, /Gateway allows Pod billing\/worker-1 Address 10\.1\.0\.7 .*sa\/worker, identified by address/);
  await shows(client, /First hop Plain text to the gateway$/);
  await shows(route, /Forward/);

  explanation.unmeshedClient = unmeshedClient({ claimedIdentity: null, unidentified: "no pod", denied: "not listed" });
  await open(screen);
  await shows(client, /Gateway denies .* Not identified: no pod .* Denied because not listed/);
  await shows(route, /^2\. Route If the gateway allowed it ?$/);
  await shows(card(page, "3. Policy"), /If the gateway allowed it/);
  await screenshot(page, "unmeshed-explain");
});

test("the keyboard reaches the search, the graph and the details", async (t) => {
  const { page, open } = await start(t, () => SMALL);
  const { keyboard } = page;
  await open("clusters");
  await shows(tile(page, "Clusters"), /2/);
  await keyboard.press("/");
  await page.getByRole("option", { name: "storefront-1 Namespace" }).waitFor();
  await keyboard.type("east");
  await keyboard.press("Enter");
  await shows(panel(page), /Cluster us-east-1/);

  await open("graph");
  await graphNodes(page).first().waitFor();
  await keyboard.press("Tab");
  await shows(page.locator(":focus"), /Skip to content/);
  await keyboard.press("Enter");
  // The command, five filters and the drawing come before the first node.
  for (let stop = 0; stop < 8; stop++) await keyboard.press("Tab");
  assert.equal(await page.locator(":focus").getAttribute("aria-label"), "api-1 in eu-west-1");
  await keyboard.press("Enter");
  await shows(panel(page), /Workload api-1 Cluster eu-west-1/);
  await keyboard.press("Escape");
  await panel(page).waitFor({ state: "detached" });
  assert.equal(await page.locator(":focus").getAttribute("aria-label"), "api-1 in eu-west-1");

  // Closing the panel resizes the drawing, so the zoom is measured on a fresh page.
  await open("graph");
  await graphNodes(page).first().focus();
  const width = async () => (await graphNodes(page).first().boundingBox())?.width ?? 0;
  const before = await width();
  await keyboard.press("+");
  await until(async () => assert.ok((await width()) > before * 1.2));
});

test("the URL restores filters, order, window and selection", async (t) => {
  const { page, main, open } = await start(t, () => SMALL);
  await open("services");
  await page.getByLabel("Time window").selectOption("300");
  await page.getByLabel("Filter by name").fill("a");
  await page.getByRole("button", { name: "Service", exact: true }).dblclick();
  await until(() => assert.equal(new URL(page.url()).hash, "#/services?window=300&search=a&sort=-Service"));
  await page.reload();
  await hasRows(main, ["Service"], [["storefront-1/cart-1"], ["storefront-1/api-1"]]);

  await page.getByRole("link", { name: "Graph" }).click();
  await page.getByRole("link", { name: "cart-1 in us-east-1" }).click();
  await page.reload();
  await shows(panel(page), /cart-1 Cluster us-east-1/);
  assert.equal(await page.getByLabel("Time window").inputValue(), "300");
  await page.goBack();
  await panel(page).waitFor({ state: "detached" });
});

test("the theme follows the system until the user picks one", async (t) => {
  const { page, open } = await start(t, () => SMALL);
  const isDark = (expected: boolean) =>
    until(async () => {
      const color = await page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
      assert.equal(Number(/\d+/.exec(color)?.[0]) < 128, expected);
    });
  await open("hub");
  await isDark(false);
  await page.emulateMedia({ colorScheme: "dark" });
  await isDark(true);
  await page.getByRole("button", { name: "Switch theme" }).click();
  await isDark(false);
  await page.reload();
  await isDark(false);
});
