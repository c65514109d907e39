import { useLayoutEffect, useState } from "preact/hooks";
import type { Mesh } from "../api";
import { href, setParams } from "../data/useLocation";
import type { Polled } from "../data/usePoll";
import { duration } from "../logic/format";
import { type Params, WINDOWS, windowSeconds } from "../logic/location";
import { Status } from "./basics";
import { IconButton } from "./Icon";
import { Search } from "./Search";

const TABS = ["Clusters", "Graph", "Services", "Requests", "Explain", "Findings", "Hub"];
/** The tabs whose figures depend on the time window. */
const MEASURED = ["clusters", "graph", "services"];

interface Props {
  screen: string;
  params: Params;
  mesh: Polled<Mesh>;
  paused: boolean;
  onPause: (paused: boolean) => void;
}

export function Header({ screen, params, mesh, paused, onPause }: Props) {
  const active = screen === "service" ? "services" : screen;
  return (
    <header class="header">
      <a class="brand" href={href("clusters")} title={mesh.data && `hubctl ${mesh.data.version}`}>
        <img src="icon.svg" alt="" width="24" height="24" />
        Isthmus
        {mesh.data && <span class="mesh-id">{mesh.data.meshId}</span>}
      </a>
      <nav aria-label="Screens">
        {TABS.map((tab) => (
          <a key={tab} href={href(tab.toLowerCase())} aria-current={tab.toLowerCase() === active ? "page" : undefined}>
            {tab}
          </a>
        ))}
      </nav>
      <div class="header-tools">
        <span role="status">
          <Connection mesh={mesh} paused={paused} />
        </span>
        <Search clusters={mesh.data?.clusters ?? []} />
        <select
          aria-label="Time window"
          disabled={!MEASURED.includes(active)}
          value={windowSeconds(params)}
          onChange={(event) => setParams({ window: event.currentTarget.value })}
        >
          {WINDOWS.map((seconds) => (
            <option key={seconds} value={seconds}>
              Last {duration(seconds)}
            </option>
          ))}
        </select>
        <IconButton
          icon={paused ? "play" : "pause"}
          label={paused ? "Resume updates" : "Pause updates"}
          onClick={() => onPause(!paused)}
        />
        <ThemeButton />
      </div>
    </header>
  );
}

function Connection({ mesh, paused }: Pick<Props, "mesh" | "paused">) {
  if (mesh.failure) return <Status tone="bad">Disconnected</Status>;
  if (paused) return <Status tone="idle">Paused</Status>;
  if (!mesh.data) return <Status tone="idle">Connecting</Status>;
  return mesh.data.hubAvailable ? <Status tone="good">Live</Status> : <Status tone="warn">Hub unavailable</Status>;
}

/** The theme follows the system until the user picks one. */
function ThemeButton() {
  const [theme, setTheme] = useState(() => localStorage.getItem("theme"));
  useLayoutEffect(() => {
    if (theme === null) return;
    document.documentElement.dataset.theme = theme;
    localStorage.setItem("theme", theme);
  }, [theme]);
  const toggle = () => {
    const dark = theme === null ? matchMedia("(prefers-color-scheme: dark)").matches : theme === "dark";
    setTheme(dark ? "light" : "dark");
  };
  return <IconButton icon="theme" label="Switch theme" onClick={toggle} />;
}
