// The state of a cluster in words.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Cluster } from "../../src/api";
import { clusterStatus, drainFact, scopeEntries } from "../../src/logic/status";

const LIVE: Cluster = { cluster: "a", trustDomain: "a.test", state: "live", unreachableFrom: [], connected: true };

test("a member is healthy only without a copy, a drain or an evacuation", () => {
  const cases: [Partial<Cluster>, string][] = [
    [{ drain: "", copies: [] }, "good live"],
    [{ copies: ["1 (laptop)"] }, "warn has a copy"],
    [{ copies: ["1 (laptop)"], drain: "drained, since 5 s ago" }, "warn has a copy, drained"],
    [{ copies: ["1 (laptop)"], state: "dead" }, "bad dead, has a copy"],
    [{ drain: "drained, since 5 s ago", state: "stale" }, "warn stale, drained"],
    [{ drain: "drained, since 5 s ago", state: "unknown" }, "warn unknown, drained"],
    [{ state: "unknown" }, "idle unknown"],
    [{ state: "rejected" }, "bad rejected"],
    [{ state: "rejected", revokedBy: ["b"] }, "bad revoked"],
    [{ unreachableFrom: ["b"] }, "warn live"],
    [{ revokedBy: ["b"] }, "warn live"],
    [{ notAcceptedBy: ["b"] }, "warn live"],
    [{ drain: "40 % of its share, over 5 min" }, "warn draining"],
    [{ drain: "drained, since 5 s ago" }, "warn drained"],
    [{ drain: "evacuating: 40 % of its share, over 5 min" }, "warn evacuating"],
    [{ drain: "evacuated, since 5 s ago, ends in 9 min" }, "warn evacuated"],
    [{ drain: "leaving" }, "warn leaving"],
  ];
  for (const [changes, expected] of cases) {
    const { tone, text } = clusterStatus({ ...LIVE, ...changes });
    assert.equal(`${tone} ${text}`, expected);
  }
});

test("an evacuation is not called a drain", () => {
  const facts = ["", "drained", "evacuated", "evacuating: 40 %"].map((drain) => drainFact({ ...LIVE, drain }));
  assert.deepEqual(facts, [{}, { Drain: "drained" }, { Evacuation: "evacuated" }, { Evacuation: "40 %" }]);
});

test("an empty list of a scope allows nothing", () => {
  assert.deepEqual([[], ["*"], ["shop", "bank/api"]].map(scopeEntries), ["none", "all", "shop, bank/api"]);
});
