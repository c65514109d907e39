import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Cluster } from "../api";
import { href } from "../data/useLocation";
import { usePoll } from "../data/usePoll";
import { distinct, matches } from "../logic/collections";
import { splitService } from "../logic/services";
import { notableStatus } from "../logic/status";
import { original } from "../logic/visible";
import { Icon } from "./Icon";

const RESULTS_MAX = 10;

/** Jumps to a cluster, namespace or service. The `/` key opens it. */
export function Search({ clusters }: { clusters: Cluster[] }) {
  const [open, setOpen] = useState(false);
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (event.key !== "/" || (event.target as Element).matches("input, textarea, select")) return;
      event.preventDefault();
      setOpen(true);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  return (
    <>
      <button class="search-button" aria-label="Search" aria-keyshortcuts="/" onClick={() => setOpen(true)}>
        <Icon name="search" /> <span>Search</span> <kbd>/</kbd>
      </button>
      {open && <Dialog clusters={clusters} onClose={() => setOpen(false)} />}
    </>
  );
}

function Dialog({ clusters, onClose }: { clusters: Cluster[]; onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement | null>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const [search, setSearch] = useState("");
  const [chosen, setChosen] = useState(0);
  const { data, failure } = usePoll("/api/services", {});
  const services = distinct(data?.services.map(({ service }) => service) ?? []);
  const namespaces = distinct(services.map((service) => splitService(service).namespace));
  const results = [
    ...clusters.map((member) => ({
      kind: ["Cluster", notableStatus(member)?.text].filter(Boolean).join(", "),
      name: member.cluster,
      link: href("clusters", { cluster: member.cluster }),
    })),
    ...namespaces.map((name) => ({ kind: "Namespace", name, link: href("graph", { namespace: name }) })),
    ...services.map((name) => ({ kind: "Service", name, link: href("service", { name }) })),
  ]
    .filter(({ name }) => matches(search, name))
    .slice(0, RESULTS_MAX);

  const close = () => dialog.current?.close();
  const onKeyDown = (event: KeyboardEvent) => {
    const result = results[chosen];
    if (event.key === "ArrowDown") setChosen(Math.max(0, Math.min(chosen + 1, results.length - 1)));
    else if (event.key === "ArrowUp") setChosen(Math.max(0, chosen - 1));
    else if (event.key === "Enter" && result) {
      location.hash = result.link;
      close();
    } else return;
    event.preventDefault();
  };
  return (
    <dialog ref={dialog} class="search" aria-label="Search" onClose={onClose} onClick={close}>
      <input
        role="combobox"
        aria-label="Search clusters, namespaces and services"
        aria-expanded="true"
        aria-controls="results"
        aria-activedescendant={`result-${chosen}`}
        placeholder="Search clusters, namespaces and services"
        value={search}
        onClick={(event) => event.stopPropagation()}
        onKeyDown={onKeyDown}
        onInput={(event) => {
          setSearch(original(event.currentTarget.value));
          setChosen(0);
        }}
      />
      <div id="results" role="listbox" aria-label="Results">
        {results.map(({ kind, name, link }, index) => (
          <a key={link} id={`result-${index}`} role="option" aria-selected={index === chosen} tabIndex={-1} href={link}>
            {name} <span class="muted">{kind}</span>
          </a>
        ))}
      </div>
      {results.length === 0 && <p class="muted">{data ? "No matches" : (failure?.error ?? "Loading…")}</p>}
    </dialog>
  );
}
