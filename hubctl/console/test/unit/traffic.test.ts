// Sums, shares, charts, links and live requests.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Edge, TapItem } from "../../src/api";
import { axisMaximum, segments } from "../../src/logic/chart";
import { pairs, ring } from "../../src/logic/map";
import { describeMarks } from "../../src/logic/marks";
import { mergeOutcomes, outcomeText } from "../../src/logic/outcomes";
import { RESULTS, shareOf, sumRates } from "../../src/logic/rates";
import { calls, remoteShare, serviceRows, splitsByCluster } from "../../src/logic/services";
import { appendItems, EMPTY_LOG, explainQuery, KEPT, outcome, security } from "../../src/logic/tap";
import { versions } from "../../src/logic/workloads";
import { edge, link, rates, tapEvent, traffic } from "../support/generated";

test("a sum keeps the four results apart", () => {
  const sum = sumRates([
    rates(7),
    rates(1, { clientErrors: 60 }),
    rates(1, { denied: 60 }),
    rates(1, { failures: 60 }),
  ]);
  assert.deepEqual(
    RESULTS.map((result) => shareOf(sum, result)),
    [0.7, 0.1, 0.1, 0.1],
  );
  assert.deepEqual([sum.requestsPerSecond, sum.successRate], [10, 0.9]);
});

test("a few slow requests on one edge show only in the high percentiles of a sum", () => {
  // Bucket 20 is from 1.024 to 1.28 ms, and bucket 64 is from 2,097.152 to 2,621.44 ms.
  const sum = sumRates([
    rates(1, { latency: [[64, 2]] }),
    rates(1, { latency: [[20, 50]] }),
    rates(1, { latency: [[20, 48]] }),
  ]);
  assert.deepEqual(
    [sum.p50Ms, sum.p95Ms, sum.p99Ms].map((it) => it?.toFixed(2)),
    ["1.15", "1.27", "2359.30"],
  );
});

test("what was not measured stays unknown in a sum", () => {
  const { successRate, p50Ms, mtlsShare } = sumRates([]);
  assert.deepEqual([successRate, p50Ms, mtlsShare], [null, null, null]);
});

test("a request that never had a connection is not plain text", () => {
  const failed = rates(1, { failures: 60, mtls: 0 });
  assert.deepEqual([failed.mtlsShare, sumRates([failed, rates(1)]).mtlsShare], [null, 1]);
});

test("outcomes add up, and are named by status and flags", () => {
  const of = (status: number | null, grpcStatus: number | null, flags: string, count: number) => ({
    status,
    grpcStatus,
    flags,
    count,
  });
  const outcomes = [
    of(200, null, "-", 4),
    of(503, null, "UF", 3),
    of(200, 14, "-", 2),
    of(null, null, "other", 1),
    of(503, null, "UF", 3),
  ];
  assert.deepEqual(
    mergeOutcomes(outcomes).map((it) => `${outcomeText(it)}: ${it.count}`),
    ["503 UF: 6", "200: 4", "gRPC UNAVAILABLE: 2", "other: 1"],
  );
});

const RETRIED = [
  edge("east/shop/web", "east/shop/cart-v1", rates(2), { service: "shop/cart" }),
  edge("east/shop/web", "west/shop/cart-v2", rates(1, { failures: 60, retried: 60 }), {
    service: "shop/cart",
    reportedBy: "server",
    server: null,
    extra: true,
  }),
];

test("retried traffic counts once in the totals of a service", () => {
  const [row] = serviceRows([], RETRIED);
  assert.deepEqual([row?.rates.requests, row?.rates.failures, row?.rates.retried, row?.remoteShare], [120, 0, 60, 0]);
  assert.deepEqual(
    splitsByCluster(RETRIED)[0]?.parts.map((part) => part.to),
    ["east"],
  );
});

test("each version has the figures of its own proxies, or of its clients if it is dead", () => {
  const dead = edge("east/shop/web", "east/shop/cart-v3", rates(0, { retried: 9, unreached: 9 }), {
    service: "shop/cart",
    server: null,
  });
  const rows = versions(traffic([dead, ...RETRIED, edge("east/shop/web", "east/shop/db")]).workloads, "shop/cart");
  assert.deepEqual(
    rows.map(({ version, rates, marks }) => [version, rates.requests, rates.retried, describeMarks(marks)]),
    [
      ["v1", 120, 0, ""],
      ["v2", 60, 60, "Failing: 100% failed"],
      ["v3", 0, 9, "Failing: 100% unreachable"],
    ],
  );
});

test("with a cluster, a service has only the traffic to it, as in hubctl stat", () => {
  const edges = ["east", "west"].map((cluster) => edge("east/shop/web", `${cluster}/shop/cart`));
  assert.deepEqual(
    ["", "west"].map((cluster) => serviceRows([], edges, cluster)[0]?.rates.requests),
    [120, 60],
  );
});

test("each protocol between two workloads has a row, and a failing one comes first", () => {
  const over = (protocol: Edge["protocol"], failures: number) =>
    edge("a/a/web", "a/a/db", rates(1, { failures }), { protocol });
  assert.deepEqual(
    calls([over("grpc", 0), over("http", 60), over("grpc", 0)]).map((it) => it.protocol),
    ["http", "grpc"],
  );
});

test("services without traffic and hosts without a Service both have a row", () => {
  const external = { ...edge("east/shop/web", "//"), service: "example.com" };
  const rows = serviceRows([{ service: "shop/idle", clusters: [], ports: [] }], [external]);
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
  const points = [0, 10, 20, 30, 60].map((time) => ({ time, rates: rates(time === 20 ? 0 : 1) }));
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

test("the log has only the current problems", () => {
  const problems = [{ cluster: "west", message: "cannot tap" }];
  const interrupted = appendItems(EMPTY_LOG, [{ type: "problems", problems }]);
  assert.deepEqual(appendItems(interrupted, [{ type: "event", event: tapEvent() }]).problems, problems);
  assert.deepEqual(appendItems(interrupted, [{ type: "problems", problems: [] }]).problems, []);
});

test("an outcome reports denials and gRPC errors before the HTTP status", () => {
  const events = [
    { status: 403, deniedBy: "shop/deny" },
    { grpcStatus: "14" },
    { grpcStatus: "5" },
    { grpcStatus: "0" },
    { status: 503, flags: "UF" },
    { status: null, flags: "UF" },
    { status: null },
  ];
  assert.deepEqual(
    events.map((it) => Object.values(outcome(tapEvent(it))).join(": ")),
    ["403 denied: warn", "gRPC 14: bad", "gRPC 5: warn", "200: good", "503 UF: bad", "UF: bad", "closed: idle"],
  );
});

test("a request that had no connection is not called plain text", () => {
  const events = [{}, { mtls: false }, { mtls: false, unconnected: true }];
  assert.deepEqual(
    events.map((it) => security(tapEvent(it))),
    ["Mutual TLS", "No mutual TLS", "Not connected"],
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
