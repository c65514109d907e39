// The suggestions and the verdict of the Explain screen.

import type { Outcome, Service, Target } from "../api";
import { distinct } from "./collections";
import { splitService } from "./services";
import type { ClusterStatus, Members } from "./status";

const OPAQUE_PROTOCOLS = ["tcp", "tcp-server-first"];
const VERDICTS = { forward: "Forward", passthrough: "Pass through", direct: "Direct response", refuse: "Reject" };

/** A value of `--to` for each port of each service. */
export function suggestedUrls(services: Service[]): string[] {
  return services.flatMap(({ service, clusters, ports }) => {
    const { namespace, name } = splitService(service);
    const host = `${name}.${namespace}.svc.${clusters.some((it) => it.exported) ? "clusterset" : "cluster"}.local`;

    const urls = ports.map((port) => {
      const [number = "", protocol = ""] = port.split("/");
      if (protocol === "udp") return `udp://${host}:${number}`;
      return OPAQUE_PROTOCOLS.includes(protocol) ? `${host}:${number}` : `http://${host}:${number}/`;
    });
    return distinct(urls);
  });
}

/** What would happen to a call from `cluster`. A proxy keeps a lost cluster as a target, but cannot forward to it. */
export function routeVerdict(outcome: Outcome, cluster: string, members: Members): ClusterStatus {
  if (outcome.outcome === "redirect") return { text: `Redirect with ${outcome.status}`, tone: "good" };

  const targets = outcome.outcome === "forward" ? outcome.tiers.flatMap((tier) => tier.targets) : [];
  const obstacles = targets.map((target) => obstacle(target, cluster, members));
  if (obstacles.length > 0 && obstacles.every(Boolean)) {
    const [only, ...others] = distinct(obstacles);
    return { text: `Fails: ${only && others.length === 0 ? only : "no cluster can be reached"}`, tone: "bad" };
  }
  return { text: VERDICTS[outcome.outcome], tone: outcome.outcome === "refuse" ? "bad" : "good" };
}

/** Why a target cannot be reached from `cluster`, or "". */
function obstacle(target: Target, cluster: string, members: Members): string {
  const member = target.target === "remote" ? members.get(target.cluster) : undefined;
  if (!member) return "";

  // A revocation or rejection by some peers does not stop the calls of the others.
  const { cluster: name, state, revokedBy = [], unreachableFrom } = member;
  if (revokedBy.includes(cluster)) return `${name} is revoked`;
  if (state === "dead") return `${name} is dead`;
  if (!unreachableFrom.includes(cluster)) return "";
  return `${name} is ${state === "rejected" ? state : "unreachable"}`;
}
