import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Members } from "../logic/status";

/** The clusters of the one `/api/mesh` document that all screens share. */
export const MembersContext = createContext<Members>(new Map());

export const useMembers = () => useContext(MembersContext);
