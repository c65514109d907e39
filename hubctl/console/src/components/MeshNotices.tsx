// What every screen must say about the mesh, because its own data cannot show it.

import type { ComponentChildren } from "preact";
import type { Mesh } from "../api";
import { href } from "../data/useLocation";
import { plural, relativeTime } from "../logic/format";
import { lostByState, someNames, type StateGroup } from "../logic/members";
import { Icon } from "./Icon";

/** `isFromClusters` says whether the screen's data comes from the clusters, and not from the hub. */
export function MeshNotices({ mesh, isFromClusters }: { mesh: Mesh; isFromClusters: boolean }) {
  const lost = lostByState(mesh.clusters);
  return (
    <>
      {lost.length > 0 && (
        <Notice tone="bad" name="Lost clusters">
          {lost.map((group) => (
            <LostClusters key={group.state} {...group} />
          ))}
        </Notice>
      )}
      {!mesh.hubAvailable && <WithoutHub answeredAtMs={mesh.hubAnsweredAtMs} />}
      {isFromClusters && <Coverage mesh={mesh} />}
    </>
  );
}

function LostClusters({ state, names }: StateGroup) {
  const [first] = names;
  const isOne = names.length === 1;
  return (
    <p>
      <a href={href("clusters", isOne ? { cluster: first } : { state })}>
        <strong>{isOne ? `${someNames(names)} is ${state}` : `${plural(names.length, "cluster")} are ${state}`}</strong>
      </a>
      {!isOne && `: ${someNames(names)}`}
    </p>
  );
}

function WithoutHub({ answeredAtMs }: { answeredAtMs: number | null }) {
  return (
    <Notice tone="warn" name="Last known marks">
      <strong>hubctl cannot read the hub.</strong>{" "}
      {answeredAtMs === null
        ? "Drains and scopes are those that the agents last received."
        : `Drains, scopes and copies are the last known ones, from ${relativeTime(answeredAtMs, Date.now())}.`}
    </Notice>
  );
}

/** Without this, a mesh that hubctl cannot query would look like one without traffic and findings. */
function Coverage({ mesh: { clusters } }: { mesh: Mesh }) {
  const queried = clusters.filter((it) => it.connected).length;
  if (queried === clusters.length) return null;
  return (
    <Notice tone="idle" name="Queried clusters">
      <strong>
        hubctl queries {queried > 0 ? queried : "none"} of {plural(clusters.length, "cluster")}.
      </strong>{" "}
      Traffic, services and findings come only from queried clusters. Add clusters with <code>--context</code>.
    </Notice>
  );
}

function Notice({ tone, name, children }: { tone: string; name: string; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role="status" aria-label={name}>
      <Icon name="warning" />
      <div>{children}</div>
    </div>
  );
}
