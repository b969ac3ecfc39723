// Takes a repository from a template to its deletion, and survives the loss of a node. See ../README.md.
import { randomBytes } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import createClient, { type Client } from "openapi-fetch";
import type { components, paths } from "./quorate.d.ts";

type Answer<T> = { data?: T; error?: components["schemas"]["ErrorAnswer"]; response: Response };
type Send<T> = (api: Client<paths, "application/json">) => Promise<Answer<T>>;

const REPOSITORY = "/api/v1/repositories/{repository}.git";
const servers = process.env.QUORATE_SERVERS!.split(",");
const randomId = () => randomBytes(16).toString("hex");

/** Sends the request to one node after the other, until the answer is final. A refusal has its code as `cause`. */
async function call<T>(send: Send<T>, token = process.env.QUORATE_TOKEN): Promise<T> {
  const headers = { Accept: "application/json", Authorization: `Bearer ${token}` };
  for (let round = 0; round < 120; round++) {
    const answer = await send(createClient({ baseUrl: servers[0], headers })).catch((lost: Error) => lost);
    if (!(answer instanceof Error)) {
      if (answer.data !== undefined) return answer.data;
      if (![408, 429, 500, 503].includes(answer.response.status)) {
        throw new Error(answer.error?.error.message, { cause: answer.error?.error.code });
      }
    }
    console.log(`leaving ${servers[0]}: ${answer instanceof Error ? answer.message : answer.error?.error.message}`);
    servers.push(servers.shift()!);
    await setTimeout(1000);
  }
  throw new Error("no node has served the request");
}

/** Returns false for the refusal that an earlier attempt causes if its answer was lost. */
function attempt<T>(send: Send<T>, code: string): Promise<boolean> {
  return call(send).then(
    () => true,
    (refusal: Error) => (refusal.cause === code ? false : Promise.reject(refusal)),
  );
}

const remove = (repository: string) => attempt((api) => api.DELETE(REPOSITORY, { params: { path: { repository } } }), "not_found");

/** Each attempt takes a new name. A token whose answer was lost expires unused. */
async function mintToken(scope: string): Promise<string> {
  const { user } = await call((api) => api.GET("/api/v1/whoami"));
  if (user === null) throw new Error("the server has no users");
  const limits = { scope, level: "write" as const, refs: ["refs/heads/agent"], expires_unix: Math.floor(Date.now() / 1000) + 600 };
  const { token } = await call((api) =>
    api.POST("/api/v1/users/{user}/tokens", { params: { path: { user } }, body: { name: `agent-${randomId()}`, ...limits } }),
  );
  return token;
}

const template = process.argv[2]!;
const name = `apps/${randomId()}`;
const path = { repository: name };
// All attempts of a write have the same transaction id, so it lands once.
const newWrite = (repository = name) => ({ path: { repository }, header: { "Quorate-Transaction": randomId() } });
const fork = { params: newWrite(template), body: { name, history: false } };
await call((api) => api.POST(`${REPOSITORY}/fork`, fork));
await attempt((api) => api.POST(`${REPOSITORY}/consumers`, { params: { path }, body: { name: "indexer" } }), "already_exists");
const agent = await mintToken(name);
console.log(`forked ${template} to ${name}`);

for (let step = 1; step <= 10; step++) {
  const files = [{ path: "notes.md", content: `Step ${step}\n` }];
  const commit = { params: newWrite(), body: { branch: "agent", start: "main", message: `Take step ${step}`, files } };
  console.log("committed", (await call((api) => api.POST(`${REPOSITORY}/commits`, commit), agent)).commit);
}
const merge = { params: newWrite(), body: { branch: "main", source: "agent" } };
console.log("merged", (await call((api) => api.POST(`${REPOSITORY}/merges`, merge))).commit);

const consumer = "indexer";
const { changes } = await call((api) => api.GET(`${REPOSITORY}/changes`, { params: { path, query: { consumer } } }));
const body = { lsn: changes.at(-1)!.lsn };
await call((api) => api.POST(`${REPOSITORY}/consumers/{consumer}/ack`, { params: { path: { ...path, consumer } }, body }));
console.log(`indexed ${changes.flatMap((change) => change.refs).length} updates`);
const { objects } = await call((api) => api.POST(`${REPOSITORY}/gc`, { params: { path }, body: {} }));
console.log(`repacked ${objects} objects`);

const copy = { path: { repository: `${name}-restored` } };
await remove(name);
while (!(await attempt((api) => api.POST(`${REPOSITORY}/restore`, { params: copy, body: { from: name } }), "already_exists"))) {
  await remove(copy.path.repository); // A lost node may have left it unfinished.
}
const { text } = await call((api) => api.GET(`${REPOSITORY}/text`, { params: { ...copy, query: { path: "notes.md" } } }));
console.log("restored", text?.trim());
await remove(copy.path.repository);
console.log("deleted", name);
