// What the state of a member means for its links, its services and the calls to it, and the list of members.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Cluster, Outcome, Summary, Target } from "../../src/api";
import { routeVerdict, suggestedUrls } from "../../src/logic/explain";
import { allLinks } from "../../src/logic/links";
import { claimedProblems, listMembers, lostByState, type MemberFilter, someNames } from "../../src/logic/members";
import { withoutDeadEndpoints } from "../../src/logic/services";
import { byName } from "../../src/logic/status";
import { edge, link, member, running, summary } from "../support/generated";

const NOW = 1_800_000_000_000;
const DAY = 86_400_000;

test("the links of a cluster that does not answer are down if it is dead, and else unknown", () => {
  const members = byName([member("east"), member("site", { state: "dead" }), member("far", { state: "stale" })]);
  const silent = ["site", "far"].map((from) => ({ from, to: "east" }));
  const edges = ["east", "west"].map((to) => edge("site/shop/web", `${to}/shop/cart`));

  const links = allLinks({ links: [link("east", "west")], silent, problems: [] }, edges, members);

  assert.deepEqual(
    links.map(({ from, to, state }) => `${from} ${to} ${state}`),
    ["east west up", "site east down", "far east unknown", "site west down"],
  );
});

test("only the endpoints of a dead cluster are not ready", () => {
  const members = byName([member("a", { state: "dead" }), member("b", { state: "stale" })]);
  const presences = ["a", "b", "c"].map((cluster) => ({ cluster, endpoints: 2, ready: 2, exported: true }));
  assert.deepEqual(
    withoutDeadEndpoints(presences, members).map((it) => it.ready),
    [0, 2, 2],
  );
});

test("a call fails if the caller can reach none of its targets", () => {
  const remote = (cluster: string): Target => {
    return { target: "remote", cluster, group: { service_account: "a", labels: {} }, expected: [], weight: 1 };
  };
  const local: Target = { target: "local", endpoint: "cart-1", address: "10.0.0.1:80", expected: null };
  const cases: [Partial<Cluster>, Target[], string][] = [
    [{}, [remote("west")], "good Forward"],
    [{ state: "stale" }, [remote("west")], "good Forward"],
    [{ state: "dead" }, [remote("west")], "bad Fails: west is dead"],
    [{ state: "dead" }, [local, remote("west")], "good Forward"],
    [{ state: "dead" }, [remote("west"), remote("lost")], "bad Fails: no cluster can be reached"],
    [{ unreachableFrom: ["east"] }, [remote("west")], "bad Fails: west is unreachable"],
    [{ unreachableFrom: ["north"], revokedBy: ["north"] }, [remote("west")], "good Forward"],
    [{ revokedBy: ["east"] }, [remote("west")], "bad Fails: west is revoked"],
  ];
  for (const [west, targets, expected] of cases) {
    const outcome: Outcome = { outcome: "forward", tiers: targets.map((target) => ({ targets: [target] })) };
    const members = byName([member("west", west), member("lost", { state: "dead" })]);
    const { tone, text } = routeVerdict(outcome, "east", members);
    assert.equal(`${tone} ${text}`, expected);
  }
});

test("each suggested URL has a port of the service, in the form for its protocol", () => {
  const clusters = [{ cluster: "east", endpoints: 1, ready: 1, exported: true }];
  const services = [
    { service: "shop/cart", clusters, ports: ["53/udp", "5432/tcp", "8080/grpc", "8080/http"] },
    { service: "shop/local", clusters: [], ports: ["80/auto"] },
    { service: "shop/portless", clusters, ports: [] },
  ];
  assert.deepEqual(suggestedUrls(services), [
    "cart.shop.svc.clusterset.local:5432",
    "http://cart.shop.svc.clusterset.local:8080/",
    "udp://cart.shop.svc.clusterset.local:53",
    "http://local.shop.svc.cluster.local:80/",
  ]);
});

test("a summary's problems are short phrases", () => {
  const cases: [Partial<Summary>, string[]][] = [
    [{ caExpiresAtMs: NOW + 31 * DAY }, []],
    [{ caExpiresAtMs: NOW + 9 * DAY }, ["CA expires in 9 days"]],
    [{ caExpiresAtMs: NOW - 3 * DAY }, ["CA expired 3 days ago"]],
    [{ unreachable: ["a", "b", "c", "d", "e"] }, ["cannot reach a, b, c and 2 more"]],
    [{ notAccepted: ["a"], rejectedObjectCount: 7 }, ["has not accepted a", "rejects 7 objects"]],
    [{ rejectedFactsOf: ["a"], omittedPeers: 1 }, ["rejects facts of a", "has no room to report on 1 other peer"]],
    [{ versions: [] }, ["runs no gateway"]],
  ];
  for (const [changes, expected] of cases) assert.deepEqual(claimedProblems(summary(changes), NOW), expected);
  assert.deepEqual(claimedProblems(null, NOW), []);
  assert.equal(someNames(["a"], { count: 1200 }), "a and 1,199 more");
});

test("members are listed by urgency, and filtered by state, name and version", () => {
  const versions = running("0.6.1");
  const clusters = [
    member("a", { summary: summary({ versions }) }),
    member("b", { state: "unknown" }),
    member("c", { summary: summary({ rejectedObjectCount: 1 }) }),
    member("d", { state: "dead", drain: "drained" }),
  ];
  const listed = (filter: MemberFilter) => listMembers(clusters, filter, NOW).map((it) => it.cluster);

  assert.deepEqual(listed({}), ["d", "c", "b", "a"]);
  assert.deepEqual([listed({ state: "dead" }), listed({ search: "0.6" })], [["d"], ["a"]]);
  assert.deepEqual(lostByState(clusters), [{ state: "dead", names: ["d"] }]);
});
