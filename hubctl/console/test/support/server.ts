// Serves the page with made-up documents in place of hubctl.

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname } from "node:path";
import type { Documents } from "./generated";

const TYPES: Record<string, string> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
};

/** Both functions are called for each request. A route without a document answers with an error. */
export async function serve(
  files: () => Promise<Map<string, string>>,
  documents: () => Documents | Promise<Documents>,
) {
  const answer = async (path: string): Promise<[status: number, type: string, body: string]> => {
    const name = path.slice(1) || "index.html";
    const type = TYPES[extname(name)];
    if (type) return [200, type, (await files()).get(name) ?? ""];
    const document = (await documents())[path as keyof Documents];
    if (Array.isArray(document)) {
      return [200, "text/event-stream", document.map((item) => `data: ${JSON.stringify(item)}\n\n`).join("")];
    }
    const failure = { error: `no generated data for ${path}`, hint: "use a fleet for this screen" };
    return [document ? 200 : 503, "application/json", JSON.stringify(document ?? failure)];
  };
  const server = createServer((request, response) => {
    void answer(request.url?.split("?")[0] ?? "/")
      .catch((error: unknown) => [500, "text/plain", String(error)] as const)
      .then(([status, type, body]) => {
        response.writeHead(status, { "content-type": type, "content-security-policy": "default-src 'self'" }).end(body);
      });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
