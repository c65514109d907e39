// Sums, shares, charts, links and live requests.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { TapItem } from "../../src/api";
import { axisMaximum, segments } from "../../src/logic/chart";
import { pairs, ring } from "../../src/logic/map";
import { health, sumRates } from "../../src/logic/rates";
import { remoteShare, serviceRows, splitsByCluster } from "../../src/logic/services";
import { appendItems, EMPTY_LOG, explainQuery, KEPT, outcome } from "../../src/logic/tap";
import { edge, link, rates, tapEvent } from "../support/generated";

test("a sum weighs shares by requests and takes the highest percentile", () => {
  const sum = sumRates([{ rates: rates(9) }, { rates: rates(1, { successRate: 0, p95Ms: 80 }) }]);
  assert.deepEqual([sum.requestsPerSecond, sum.failures, sum.successRate, sum.p95Ms], [10, 60, 0.9, 80]);
});

test("what was not measured stays unknown in a sum", () => {
  const { successRate, p50Ms, mtlsShare } = sumRates([]);
  assert.deepEqual([successRate, p50Ms, mtlsShare], [null, null, null]);
  const tcp = rates(0, { connections: 600, successRate: null });
  assert.equal(sumRates([{ rates: tcp }, { rates: rates(1, { successRate: 0.5 }) }]).successRate, 0.5);
});

test("health follows the success rate, and a denial is a warning", () => {
  const cases = [
    rates(0),
    rates(1),
    rates(1, { denied: 1 }),
    ...[0.99, 0.9].map((it) => rates(1, { successRate: it })),
  ];
  assert.deepEqual(cases.map(health), ["idle", "good", "warn", "warn", "bad"]);
});

test("services without traffic and hosts without a Service both have a row", () => {
  const external = { ...edge("east/shop/web", "//"), service: "example.com" };
  const rows = serviceRows([{ service: "shop/idle", clusters: [] }], [external]);
  assert.deepEqual(
    rows.map((row) => [row.service, row.rates.requests, row.remoteShare]),
    [
      ["example.com", 60, 0],
      ["shop/idle", 0, null],
    ],
  );
});

test("shares of TCP traffic are shares of bytes", () => {
  const tcp = (to: string, requestBytes: number) => edge("east/shop/web", to, rates(0, { requestBytes }));
  assert.equal(remoteShare([tcp("east/shop/db", 300), tcp("west/shop/db", 100)]), 0.25);
});

test("a split lists the clients' own cluster first", () => {
  const splits = splitsByCluster([edge("west/a/web", "east/a/db"), edge("west/a/web", "west/a/db", rates(3))]);
  assert.deepEqual(
    splits.map((split) => split.parts),
    [
      [
        { to: "west", remote: false, reason: null, share: 0.75 },
        { to: "east", remote: true, reason: "no-local-endpoint", share: 0.25 },
      ],
    ],
  );
});

test("an axis ends at a round number", () => {
  assert.deepEqual([0, 0.15, 1, 45, 81].map(axisMaximum), [1, 0.2, 1, 60, 100]);
});

test("a chart's line breaks where measurements are missing", () => {
  const points = [0, 10, 20, 30, 60].map((time) => ({ time, rates: rates(1, { p50Ms: time === 20 ? null : 4 }) }));
  const runs = segments({ stepSeconds: 10, points, problems: [] }, (it) => it.p50Ms);
  assert.deepEqual(
    runs.map((run) => run.map(([time]) => time)),
    [[0, 10], [30], [60]],
  );
});

test("a pair of clusters has the state of its worse direction and is drawn last", () => {
  const drawn = pairs([link("b", "a"), link("a", "b", { state: "down" }), link("c", "a")]);
  assert.deepEqual(
    drawn.map((pair) => `${pair.id} ${pair.worst.state}`),
    ["a,c up", "a,b down"],
  );
});

test("each cluster has a different place on the map", () => {
  for (let count = 0; count <= 20; count++) {
    assert.equal(new Set(ring(count, { x: 300, y: 200 }).map(({ x, y }) => `${x},${y}`)).size, count);
  }
});

test("the log keeps the newest requests and counts all of them", () => {
  const events = Array.from({ length: KEPT + 5 }, (): TapItem => ({ type: "event", event: tapEvent() }));
  const log = appendItems(appendItems(EMPTY_LOG, events), [{ type: "lost", pod: "a", count: 7 }, ...events]);
  const total = 2 * events.length;
  assert.deepEqual([log.rows.length, log.rows[0]?.id, log.received, log.lost], [KEPT, total, total, 7]);
});

test("an outcome reports denials and gRPC errors before the HTTP status", () => {
  const events = [
    { status: 403, deniedBy: "shop/deny" },
    { grpcStatus: "14" },
    { grpcStatus: "0" },
    { status: null, flags: "UF" },
    { status: null },
  ];
  assert.deepEqual(
    events.map((it) => Object.values(outcome(tapEvent(it))).join(": ")),
    ["403 denied: warn", "gRPC 14: bad", "200: good", "UF: bad", "closed: idle"],
  );
});

test("a request can be explained only if its client is in the mesh", () => {
  assert.deepEqual(explainQuery(tapEvent(), []), {
    from: "east/shop/web",
    url: "http://cart.shop:8080/items",
    method: "GET",
  });
  assert.equal(explainQuery(tapEvent({ source: { cluster: "", namespace: "", workload: "" } }), []), null);
});

test("a gateway is explained by its name without the namespace", () => {
  const source = { cluster: "east", namespace: "edge", workload: "ingress" };
  const pods = [{ ...source, name: "ingress-1", kind: "ingress" as const }];
  assert.equal(explainQuery(tapEvent({ source }), pods)?.from, "east/ingress");
  assert.equal(explainQuery(tapEvent(), pods)?.from, "east/shop/web");
});
