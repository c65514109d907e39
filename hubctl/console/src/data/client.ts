import type { Failure } from "../api";
import { authorization } from "./token";

class RequestError extends Error {
  constructor(readonly failure: Failure) {
    super(failure.error);
  }
}

/** A successful response. Pass what it throws to `failureOf`. */
export async function request(url: string, signal: AbortSignal): Promise<Response> {
  const response = await fetch(url, { signal, cache: "no-store", headers: authorization() });
  if (response.ok) return response;
  const body = (await response.json().catch(() => null)) as Partial<Failure> | null;
  throw new RequestError({ error: body?.error ?? `hubctl answered with status ${response.status}`, hint: body?.hint });
}

export function failureOf(error: unknown): Failure {
  if (error instanceof RequestError) return error.failure;
  if (error instanceof DOMException && error.name === "TimeoutError") {
    return { error: "hubctl did not answer in time", hint: "run `hubctl check` to find the part that is slow" };
  }
  return { error: "cannot reach hubctl", hint: "run `hubctl dashboard` again and open the address that it prints" };
}
