import type { Edge } from "../api";
import { byteRate, count, percent, rate } from "../logic/format";
import { bytesPerSecond, crossesClusters, successTone, sumRates } from "../logic/rates";
import { remoteShare } from "../logic/services";
import { Tile } from "./basics";

/** The headline figures of some traffic, or placeholders while it is unknown. */
export function TrafficTiles({ edges }: { edges: Edge[] | undefined }) {
  const all = sumRates(edges ?? []);
  const remote = sumRates(edges?.filter(crossesClusters) ?? []);
  return (
    <>
      <Tile label="Requests" value={edges ? rate(all.requestsPerSecond) : percent(null)}>
        {edges && `${byteRate(bytesPerSecond(all))} of data`}
      </Tile>
      <Tile label="Success rate" value={percent(all.successRate)} tone={successTone(all.successRate)}>
        {edges && `${count(all.failures)} failed, ${count(all.denied)} denied`}
      </Tile>
      <Tile label="Between clusters" value={percent(remoteShare(edges ?? []))}>
        {edges && `${byteRate(bytesPerSecond(remote))} of data`}
      </Tile>
      <Tile label="Mutual TLS" value={percent(all.mtlsShare)}>
        {edges && "of the traffic"}
      </Tile>
    </>
  );
}
