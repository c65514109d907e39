import type { Mesh } from "../api";
import type { Polled } from "../data/usePoll";
import type { Params } from "../logic/location";

export interface ScreenProps {
  params: Params;
  mesh: Polled<Mesh>;
}
