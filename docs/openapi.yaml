# tools/references.py renders this file as docs/reference/http_api.md. Descriptions are Markdown, with links relative to this folder.
# A test compares this file with src/http/routes.cc line by line. Write each path unquoted with two spaces before it, and each method with four.
openapi: 3.0.3
info:
  title: Quorate
  version: v1
  description: >-
    The HTTP API of a Quorate node. docs/using/api.md explains it.
    A generated client must send `Accept: application/json`, or jobs and `changes` answer with lines.
    A server without users needs no token, but serves only local clients. A JSON body has at most 64 KiB, except those of scripts and writes.
  license: {name: Apache-2.0}
servers:
  - url: http://127.0.0.1:7080
security: [{bearer: []}, {basic: []}, {}]
tags:
  - name: git
    description: 'Git''s smart HTTP routes are at `/NAME` and `/NAME.git`. They speak protocol v0, v1 or v2, as `Git-Protocol` asks, and the dumb protocol gets 403. The body of a fetch or push may be gzipped. `GET /PATH?go-get=1` returns the tag `go-import`.'
  - name: lfs
    description: 'These routes implement the batch and transfer APIs of [Git LFS](using/lfs.md). Its locking API is among the routes of Git.'
  - name: server
    description: '[Load balancers](operating/load_balancers.md) use the probes.'
  - name: browsing
    description: |-
      These routes need the level `read`. Any node answers them, from one snapshot that includes all acknowledged pushes.

      Hidden references can be listed or named only with the level `admin`. `blame`, `markdown`, `follow` and some diffs each need a process, of which a node runs a limited number.

      A cursor works on any node. Each page checks rights and hidden references. A node caches the items that follow a page, so reading all pages costs about as much as reading the list once. A very long list is computed once for each part of some 200,000 entries, 100,000 changed files or 350,000 commits. A purge or pruning invalidates the repository's cached lists.
  - name: writing
    description: |-
      Each of these requests is a push. It needs the level `write`, rules and scripts validate it, and it appears in the history and in webhooks. Any node accepts it. The repository must exist, and GitLab's repositories refuse it.

      For a name that is not UTF-8, send the member that ends in `_escaped`, and percent-encode its value. Most errors have the member `transaction` beside `error`.

      | status | reason | more members of `error` |
      |---|---|---|
      | 400 | a malformed member, path or name, or an object that would be refused in a push | |
      | 403 | a grant, a rule or a script refuses the write, or the branch is hidden. The message has the reason | |
      | 404 | the branch, a revision, an object or a file is missing | for a file: `path` |
      | 409 | the branch does not have the value `old` | `found` |
      | 409 | a file does not have the value `old_blob`, or a file or folder is in the way (`already_exists`) | `path`; with `old_blob`: `found` |
      | 409 | a merge, a cherry-pick or a revert has conflicts without a resolution | `conflicts` |
      | 409 | a patch does not apply | |
      | 409 | a reference does not have its old value, its name collides with another, the merge is not a fast-forward, or the id belongs to another write | |
      | 413 | the body has more than 16 MiB, or a quota is exceeded. Push larger files with Git | |
      | 500 | `outcome_unknown`: repeat the request with its id | |
      | 503 | 1,024 writes are queued for the branch, this one has waited for two minutes or lost races for five, or the node has no memory for a large body | |
  - name: repositories
    description: 'A repository''s former name works in all routes except those that rename and delete it, which answer 404. References hidden by `transfer.hideRefs` or `uploadpack.hideRefs` appear in `refs`, `log` and `changes` only for users with the level `admin`.'
  - name: consumers
    description: 'A consumer is a named reader that gets every committed change of a repository, in order and at least once. Its position is replicated, and the changes come from the permanent history, so it may be away for any time. Pruning keeps the objects of unacknowledged changes.'
  - name: access
    description: 'These routes need an administrator, with two exceptions. All users may call `whoami` and `session`, and manage their own tokens and keys. The administrators of a scope may list and set its grants.'
  - name: events
    description: 'Any user may read the [feed](using/building.md#following-events), within its rights. An answer includes all changes that were acknowledged before the request.'
  - name: hooks
    description: 'The administrators of a scope may add [webhooks](using/webhooks.md) for the hosts in `webhooks.allow`. [Scripts](using/rules.md) can be changed only through the admin socket.'
  - name: mirrors
    description: '[Mirrors](using/mirrors.md) need `admin` on the repository.'
  - name: quotas
    description: 'Quotas need an administrator.'
  - name: cluster
    description: '[Managing nodes](operating/nodes.md) describes the operations. After a 202, follow the progress in the status.'

paths:
  /{repository}/info/refs:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: advertise
      tags: [git]
      summary: List references and capabilities
      description: 'A refusal has a status and a text, which Git shows.'
      parameters:
        - {name: service, in: query, required: true, schema: {type: string, enum: [git-upload-pack, git-receive-pack]}}
        - {$ref: '#/components/parameters/gitProtocol'}
      responses:
        '200':
          description: OK
          content:
            application/x-git-upload-pack-advertisement: {schema: {type: string, format: binary}}
            application/x-git-receive-pack-advertisement: {schema: {type: string, format: binary}}
        default: {$ref: '#/components/responses/Text'}
  /{repository}/git-upload-pack:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: fetch
      tags: [git]
      summary: Fetch or clone
      parameters: [{$ref: '#/components/parameters/gitProtocol'}]
      requestBody: {required: true, content: {application/x-git-upload-pack-request: {schema: {type: string, format: binary}}}}
      responses:
        '200': {description: OK, content: {application/x-git-upload-pack-result: {schema: {type: string, format: binary}}}}
        default: {$ref: '#/components/responses/Text'}
  /{repository}/git-receive-pack:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: push
      tags: [git]
      summary: Push
      description: |-
        A push needs no `GET` before it. `git push` shows a report, but never the text of a refused `POST`. The server therefore answers every readable push with 200 and a report, whatever the reason for a refusal. Only a body that is not a push gets 4xx.

        `ng REF REASON` refuses one command, and `unpack REASON` repeats the reason if the pack was bad or unchecked. 4xx, 503 and `ng` promise that nothing was done for that reference. If the outcome is unknown, side band 3 has `outcome unknown: ...` with the id of the transaction, and side band 2 has a hint. A client without side bands gets an `ERR` packet.

        | push | rule |
        |---|---|
        | deletion with an old value | `ng` if the reference has another value or is gone |
        | deletion without an old value (zero id) | `ok` and a warning if there is no such reference |
        | `refs/stash`, or another name directly below `refs/` | can be deleted, but not created or moved, as in Git |
        | a component of more than 250 bytes | can be deleted, but not created or moved, because ordinary clones cannot store it |

        A client can name its transaction in the header `Quorate-Transaction`, or with the push option `transaction=ID`. Otherwise the server chooses the id. Every answer has the id in that header. If the push is committed, `Quorate-Lsn` names its entry, unless the answer had to begin earlier to show progress.

        A push with the id of a committed push does nothing, and gets the same answer and `Quorate-Lsn` as the first one, even if another replica leads by then. The server drops the pack, and reports `ok` for each command whose reference had the requested value after that entry, else `ng`.
      parameters: [{$ref: '#/components/parameters/gitProtocol'}, {name: Quorate-Transaction, in: header, schema: {$ref: '#/components/schemas/TransactionId'}}]
      requestBody: {required: true, content: {application/x-git-receive-pack-request: {schema: {type: string, format: binary}}}}
      responses:
        '200':
          description: 'The report, also of a refused push'
          headers: {Quorate-Transaction: {schema: {$ref: '#/components/schemas/TransactionId'}}, Quorate-Lsn: {schema: {type: integer}}}
          content: {application/x-git-receive-pack-result: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Text'}
  /{repository}/git-upload-archive:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: remoteArchive
      tags: [git]
      summary: Serve git archive --remote
      parameters: [{$ref: '#/components/parameters/gitProtocol'}]
      requestBody: {required: true, content: {application/x-git-upload-archive-request: {schema: {type: string, format: binary}}}}
      responses:
        '200': {description: OK, content: {application/x-git-upload-archive-result: {schema: {type: string, format: binary}}}}
        default: {$ref: '#/components/responses/Text'}
  /{repository}/raw/{rev}/{path}:
    parameters:
      - {$ref: '#/components/parameters/repository'}
      - {name: rev, in: path, required: true, schema: {type: string}}
      - {name: path, in: path, required: true, schema: {type: string}}
    get:
      operationId: downloadRawFile
      tags: [browsing]
      summary: Download a file by a URL that ends with its name
      parameters:
        - {name: lfs, in: query, description: Send LFS files in place of their pointers, schema: {type: boolean, default: true}}
        - {name: bytes, in: query, description: Send at most this many bytes, schema: {type: integer, minimum: 0}}
        - {name: download, in: query, description: Make a browser save the file, schema: {type: boolean, default: false}}
      responses:
        '200': {description: OK, headers: {ETag: {schema: {type: string}}}, content: {'*/*': {schema: {type: string, format: binary}}}}
        '206': {description: The part that Range asks for}
        '304': {description: If-None-Match has the ETag}
        '412': {description: If-Match lacks the ETag}
        default: {$ref: '#/components/responses/DownloadError'}
  /{repository}/archive/{rev}.{format}:
    parameters:
      - {$ref: '#/components/parameters/repository'}
      - {name: rev, in: path, required: true, schema: {type: string}}
      - {name: format, in: path, required: true, schema: {type: string, enum: [tar, tar.gz, tgz, tar.bz2, zip]}}
    get:
      operationId: downloadNamedArchive
      tags: [browsing]
      summary: Download an archive by a URL that ends with its format
      parameters:
        - {name: lfs, in: query, description: Send LFS files in place of their pointers, schema: {type: boolean, default: true}}
        - {$ref: '#/components/parameters/path'}
      responses:
        '200': {description: OK, headers: {ETag: {schema: {type: string}}}, content: {'*/*': {schema: {type: string, format: binary}}}}
        '304': {description: If-None-Match has the ETag}
        '412': {description: If-Match lacks the ETag}
        default: {$ref: '#/components/responses/DownloadError'}
  /{repository}/info/lfs/authenticate:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: authenticateLfs
      tags: [lfs]
      summary: Return the URL of the LFS API, and a credential for it
      parameters: [{name: operation, in: query, schema: {type: string, enum: [download, upload], default: download}}]
      responses:
        '200': {description: OK, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/LfsLink'}}}}
        default: {$ref: '#/components/responses/LfsError'}
  /{repository}/info/lfs/objects/batch:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: batchLfs
      tags: [lfs]
      summary: Return links for LFS files
      requestBody:
        required: true
        content:
          application/vnd.git-lfs+json:
            schema:
              type: object
              required: [operation, objects]
              properties:
                operation: {type: string, enum: [download, upload]}
                transfers: {type: array, items: {type: string}}
                hash_algo: {type: string, enum: [sha256]}
                objects: {type: array, maxItems: 10000, items: {type: object, properties: {oid: {type: string}, size: {type: integer}}}}
      responses:
        '200':
          description: OK
          content:
            application/vnd.git-lfs+json:
              schema:
                type: object
                required: [transfer, objects]
                properties:
                  transfer: {type: string, enum: [basic]}
                  objects:
                    type: array
                    items:
                      type: object
                      required: [oid, size]
                      properties:
                        oid: {type: string}
                        size: {type: integer}
                        authenticated: {type: boolean}
                        actions: {type: object, additionalProperties: {$ref: '#/components/schemas/LfsLink'}}
                        error: {type: object, required: [code, message], properties: {code: {type: integer}, message: {type: string}}}
        default: {$ref: '#/components/responses/LfsError'}
  /{repository}/info/lfs/objects/{oid}:
    parameters: [{$ref: '#/components/parameters/repository'}, {name: oid, in: path, required: true, schema: {type: string, pattern: '^[0-9a-f]{64}$'}}]
    get:
      operationId: downloadLfs
      tags: [lfs]
      summary: Return an LFS file
      parameters: [{name: Range, in: header, schema: {type: string, example: 'bytes=1000-'}}]
      responses:
        '200': {description: OK, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        '206': {description: A range, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
        '307': {description: 'A signed link to the bucket, if `lfs.link_lifetime` is set'}
        default: {$ref: '#/components/responses/LfsError'}
    put:
      operationId: uploadLfs
      tags: [lfs]
      summary: Store an LFS file
      requestBody: {required: true, content: {application/octet-stream: {schema: {type: string, format: binary}}}}
      responses: {'200': {description: A majority has it on disk}, default: {$ref: '#/components/responses/LfsError'}}
  /{repository}/info/lfs/locks:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: listLocks
      tags: [git]
      summary: List locks for Git LFS
      parameters:
        - {name: path, in: query, schema: {type: string}}
        - {name: id, in: query, description: 'A node remembers the paths of about 50,000 locks by their ids, and reads all locks of the repository for any other id', schema: {type: string}}
        - {name: cursor, in: query, description: The next_cursor of the previous page, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 0}}
      responses:
        '200': {description: OK, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/LfsLockPage'}}}}
        default: {$ref: '#/components/responses/LfsError'}
    post:
      operationId: lock
      tags: [git]
      summary: Lock a path for Git LFS
      requestBody: {required: true, content: {application/vnd.git-lfs+json: {schema: {type: object, required: [path], properties: {path: {type: string}}}}}}
      responses:
        '201': {description: Locked, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/OneLfsLock'}}}}
        '409': {description: The path has this lock, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/OneLfsLock'}}}}
        default: {$ref: '#/components/responses/LfsError'}
  /{repository}/info/lfs/locks/verify:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: verifyLocks
      tags: [git]
      summary: List the locks of the caller and those of others
      requestBody: {required: true, content: {application/vnd.git-lfs+json: {schema: {type: object, properties: {cursor: {type: string}, limit: {type: integer}}}}}}
      responses:
        '200': {description: OK, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/VerifiedLfsLocks'}}}}
        default: {$ref: '#/components/responses/LfsError'}
  /{repository}/info/lfs/locks/{id}/unlock:
    parameters: [{$ref: '#/components/parameters/repository'}, {name: id, in: path, required: true, schema: {type: string}}]
    post:
      operationId: unlock
      tags: [git]
      summary: Remove a lock of Git LFS
      requestBody: {required: true, content: {application/vnd.git-lfs+json: {schema: {type: object, properties: {force: {type: boolean}}}}}}
      responses:
        '200': {description: OK, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/OneLfsLock'}}}}
        default: {$ref: '#/components/responses/LfsError'}
  /readyz:
    get:
      operationId: showReady
      tags: [server]
      summary: Whether clients should use this node
      parameters:
        - {name: stale, in: query, description: A node that serves stale reads counts as ready, schema: {type: boolean}}
        - {name: replicas, in: query, description: The node must also have caught up once since its start, schema: {type: boolean}}
      security: []
      responses: {'200': {description: OK, content: {text/plain: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /livez:
    get:
      operationId: showAlive
      tags: [server]
      summary: Whether the process answers
      security: []
      responses: {'200': {description: OK, content: {text/plain: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /metrics:
    get:
      operationId: showMetrics
      tags: [server]
      summary: Metrics for Prometheus
      responses: {'200': {description: OK, content: {text/plain: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /:
    get:
      operationId: showPage
      tags: [server]
      summary: The web UI
      security: []
      responses: {'200': {description: OK, content: {text/html: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /-/page.css:
    get:
      operationId: showPageCss
      tags: [server]
      summary: A file of the web UI
      security: []
      responses: {'200': {description: OK, content: {text/css: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /-/page.js:
    get:
      operationId: showPageJs
      tags: [server]
      summary: A file of the web UI
      security: []
      responses: {'200': {description: OK, content: {text/javascript: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /-/browse.js:
    get:
      operationId: showBrowseJs
      tags: [server]
      summary: A file of the web UI
      security: []
      responses: {'200': {description: OK, content: {text/javascript: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /-/account.js:
    get:
      operationId: showAccountJs
      tags: [server]
      summary: A file of the web UI
      security: []
      responses: {'200': {description: OK, content: {text/javascript: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /-/highlight.js:
    get:
      operationId: showHighlightJs
      tags: [server]
      summary: A file of the web UI
      security: []
      responses: {'200': {description: OK, content: {text/javascript: {schema: {type: string}}}}, default: {$ref: '#/components/responses/Text'}}
  /api/v1/openapi.yaml:
    get:
      operationId: showOpenApi
      tags: [server]
      summary: Return the OpenAPI description of this release
      description: '[Building on Quorate](using/building.md) generates clients from it.'
      security: []
      responses:
        '200': {description: OK, content: {application/yaml: {schema: {type: string}}}}
        '304': {description: If-None-Match has the ETag}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/server:
    get:
      operationId: showServer
      tags: [server]
      summary: Describe the server
      security: []
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [version, ssh, ssh_base, has_users, url, provider], properties: {version: {type: string, description: 'The release'}, ssh: {type: boolean}, ssh_base: {type: string, nullable: true, description: 'Followed by `NAME.git`, it is a clone URL. Null without SSH'}, has_users: {type: boolean}, url: {type: string, description: 'The setting `server.url`'}, provider: {type: object, nullable: true, description: 'The provider for signing in, if there is one', required: [name], properties: {name: {type: string}}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/refs:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showRefs
      tags: [browsing]
      summary: List references
      description: 'The references are sorted by name. Each page reads a new snapshot.'
      parameters:
        - {name: prefix, in: query, description: 'Such as `refs/tags/`', schema: {type: string}}
        - {$ref: '#/components/parameters/cursor'}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}}
        - {name: filter, in: query, description: 'A part of the name after the prefix, in any letter case', schema: {type: string}}
        - {name: names, in: query, description: 'Only these full names, separated by colons', schema: {type: string}}
        - {name: details, in: query, description: 'Add `commit` and `tag`', schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [repository, head, next, refs]
                properties:
                  repository: {type: string, description: 'The present name'}
                  head: {type: string, nullable: true, description: 'The default branch'}
                  is_mirror: {$ref: '#/components/schemas/IsMirror'}
                  next: {$ref: '#/components/schemas/Next'}
                  refs:
                    type: array
                    items:
                      type: object
                      required: [ref, ref_escaped, id, peeled]
                      properties:
                        ref: {type: string}
                        ref_escaped: {type: string}
                        id: {type: string}
                        peeled: {type: string, nullable: true}
                        commit: {type: object, nullable: true, allOf: [{$ref: '#/components/schemas/BriefCommit'}]}
                        tag: {type: object, nullable: true, description: 'Describes an annotated tag. Its message has no signature', required: [tagger, message, message_cut], properties: {tagger: {$ref: '#/components/schemas/Person'}, message: {type: string}, message_cut: {type: boolean}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: moveRefs
      tags: [writing]
      summary: Move references, all or none
      description: 'Each reference needs its full name and both values. An update may be forced unless a rule forbids it.'
      parameters: [{$ref: '#/components/parameters/transaction'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/RefMoves'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Written'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/import:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showImport
      tags: [repositories]
      summary: Show the state of an import, and which references were changed since
      description: 'A page has about 50,000 references.'
      parameters: [{name: first, in: query, description: The next of the previous page, schema: {type: string}}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Import'}}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: changeImport
      tags: [repositories]
      summary: Begin the import into an empty repository, or finish an import
      description: |-
        `unfinished` closes the repository to fetches, or answers 409 if it has references. It needs the right to create the repository, or `admin`.

        `finished` opens the repository, and sets HEAD if `head` is given. After the first import, moving HEAD needs `admin`. If scripts check the caller's import, a reference must point at the commit of a detached HEAD.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [state]
              properties:
                state: {type: string, enum: [unfinished, finished]}
                head: {type: string, description: 'Percent-encoded: "ref: BRANCH", or the id of a commit'}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Import'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/imports:
    post:
      operationId: createImport
      tags: [repositories]
      summary: Create a repository whose import is unfinished
      description: |-
        [`quorate repo import`](start/moving_in.md) uses pushes, the LFS API and the routes for imports, which need `write`. With `admin` on the repository, an import may write hidden references.

        The pushes of an import have the option `quorate.import`, and `quorate.import.fsck=ID=LEVEL` for each admitted flaw. They never move HEAD. If the caller is an administrator, the server runs no scripts, rules or webhooks, and adds `quorate.import.unchecked` to the options in the history.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string}
                object_format: {$ref: '#/components/schemas/ObjectFormat'}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Import'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/lfs/files:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showLfsFiles
      tags: [repositories]
      summary: List the LFS files, or the missing ones
      description: 'The files are sorted by id. The list is cached like those of browsing, and is computed again after each change of the repository.'
      parameters:
        - {name: missing, in: query, description: 'List the files that the history points to and the repository lacks', schema: {type: boolean, default: false}}
        - {name: cursor, in: query, description: The next_cursor of the previous page, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 50000, default: 50000}}
      responses:
        '200':
          description: The result, or one line for each step. The last line has the result or an error.
          content:
            application/json: {schema: {$ref: '#/components/schemas/LfsFilePage'}}
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/LfsFilePage'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/lfs/without-pointers:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showLfsFilesWithoutPointers
      tags: [repositories]
      summary: Count the LFS files that have no pointer in the repository
      description: '`quorate repo info --json` adds the counts to `storage`, as `lfs_files_without_pointers` and `lfs_bytes_without_pointers`. `gc` removes these files on request.'
      responses:
        '200':
          description: The result, or one line for each step. The last line has the result or an error.
          content:
            application/json: {schema: {$ref: '#/components/schemas/LfsFileCount'}}
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/LfsFileCount'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/lfs/locks:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showLfsLocks
      tags: [repositories]
      summary: List the LFS locks
      description: 'The locks are sorted by path.'
      parameters:
        - {name: cursor, in: query, description: The next_cursor of the previous page, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 1000}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/LfsLockPage'}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeLfsLock
      tags: [repositories]
      summary: Remove the LFS lock of a path
      description: 'Removing another user''s lock needs `admin`. The status is 404 if the path has no lock.'
      parameters:
        - {name: path, in: query, required: true, schema: {type: string}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/OneLfsLock'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/tree:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showTree
      tags: [browsing]
      summary: List a folder
      description: 'Folders come first, unless the list is recursive.'
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}}
        - {name: recursive, in: query, description: 'List all that is below the folder, in the order of `git ls-tree -r -t`. It excludes `last_commits`. Beyond 2,000,000 paths the status is 429', schema: {type: boolean, default: false}}
        - {name: last_commits, in: query, description: 'Add `last_commit` to each entry', schema: {type: boolean, default: false}}
        - {name: details, in: query, description: 'Add what links, submodules and LFS pointers stand for', schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: '#/components/schemas/Page'}
                  - {type: object, required: [entries, commits], properties: {entries: {type: array, items: {$ref: '#/components/schemas/TreeEntry'}}, commits: {$ref: '#/components/schemas/CommitsById'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/file:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: downloadFile
      tags: [browsing]
      summary: Download a file
      description: '[Downloads](using/downloads.md) describes the checksums, and [its reference](reference/download_urls.md) the headers.'
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/filePath'}
        - {name: bytes, in: query, description: Send at most this many bytes, schema: {type: integer, minimum: 0}}
        - {name: lfs, in: query, description: Send LFS files in place of their pointers, schema: {type: boolean, default: false}}
      responses:
        '206': {description: The part that Range asks for}
        '304': {description: If-None-Match has the ETag}
        '412': {description: If-Match lacks the ETag}
        '200':
          description: OK
          headers: {Quorate-Commit: {schema: {type: string}}, Quorate-Blob: {schema: {type: string}}, Quorate-Size: {schema: {type: integer}}}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/commits:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showCommits
      tags: [browsing]
      summary: List the history
      description: 'The commits are those of `git log REV -- PATH`.'
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: base, in: query, description: Leave out the history of this revision, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 500, default: 50}}
        - {name: author, in: query, description: 'Text of at most 256 bytes that the author''s `NAME <EMAIL>` must contain, in any letter case and after `.mailmap` is applied. A `+` is a space. A page ends after reading 100,000 commits, so it may be empty', schema: {type: string}}
        - {name: since_unix, in: query, description: 'The earliest time of the committer. Like `git log --since`, the list also omits the ancestors of an earlier commit', schema: {type: integer, minimum: 0}}
        - {name: until_unix, in: query, description: The latest time of the committer, schema: {type: integer, minimum: 0}}
        - {name: refs, in: query, description: 'Add the branches and tags of each commit. Each page then scans all branches and tags', schema: {type: boolean, default: false}}
        - {name: follow, in: query, description: 'Follow a file past its renames, as `git log --follow` does. That may take seconds in a long history', schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                allOf: [{$ref: '#/components/schemas/Page'}, {type: object, required: [commits], properties: {commit_count: {type: integer, description: 'The number of commits in all pages. Only the first page has it, and only with `base`'}, commits: {type: array, items: {$ref: '#/components/schemas/Commit'}}}}]
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: commitFiles
      tags: [writing]
      summary: Commit files
      description: |-
        The commit is made even if no file changes. It is not signed.

        Unless `apply_attributes` is false, content is taken as the bytes of a working tree. The `.gitattributes` files of the new commit apply, with Git's default settings:

        | attribute | effect |
        |---|---|
        | `text`, `eol`, `crlf` | CRLF becomes LF. `text=auto` skips binary content, and files that are already stored with CRLF |
        | `ident` | `$Id: … $` becomes `$Id$` |
        | `working-tree-encoding` | the content becomes UTF-8. Send it in that encoding, as `content_base64`; 400 if it is invalid in that encoding |
        | `filter=lfs` | the content becomes an LFS file, unless it is empty or a pointer. Quotas and rules hold as for a push. 400 if `.lfsconfig` names another store |
        | any other `filter`, such as git-crypt | 400, because the server cannot run it. Push the file with Git, or send the filter's output with `"apply_attributes": false` |

        A `move` without content converts a file of up to 64 MiB if the new path has other attributes. It cannot undo a filter, so a move out of LFS gets 400 unless it has the content. Files that the request does not name stay as they are.

        Small commits to one branch are pipelined, and share their disk writes. A commit waits for its own round of replication if it has new LFS files, if the repository has a `pre-receive` or `update` script, or if it exceeds `limits.inline_pack_bytes`, `limits.unpack_objects` or 64 actions.
      parameters: [{$ref: '#/components/parameters/transaction'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewCommit'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/BranchWritten'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/merges:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: merge
      tags: [writing]
      summary: Merge a commit into a branch
      description: |-
        The branch must exist. The result is that of `git merge-tree`, with the `.gitattributes` of the branch. If the source is already merged, nothing changes. Commits without a common ancestor are refused. Each merge waits for its own round of replication.

        To resolve conflicts, get them from `merge-preview`. Then send `resolutions`, with the preview's `base` as `old` and its `commit` as `source`.
      parameters: [{$ref: '#/components/parameters/transaction'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewMerge'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/BranchWritten'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/cherry-picks:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: cherryPick
      tags: [writing]
      summary: Repeat the change of a commit on a branch
      description: 'The result is that of `git cherry-pick`. The new commit keeps the author and the message, unless the request has others. If no file would change, no commit is made.'
      parameters: [{$ref: '#/components/parameters/transaction'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewReplay'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/BranchWritten'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/reverts:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: revert
      tags: [writing]
      summary: Undo the change of a commit on a branch
      description: 'The result and the default message are those of `git revert`. If no file would change, no commit is made.'
      parameters: [{$ref: '#/components/parameters/transaction'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewReplay'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/BranchWritten'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/patches:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: applyPatch
      tags: [writing]
      summary: Apply a patch to a branch
      description: |-
        With `message`, the patch is a diff and becomes one commit, as with `git apply --cached`. Without it, the patch is the output of `git format-patch`. Each of its up to 1,000 mails becomes a commit with its own author and message, as with `git am --keep-cr`. Either all of them land or none.

        The lines of a patch are those of the stored files, so an LFS file appears as its pointer. A malformed patch gets 400, and one that does not apply gets 409. So does a mail with a malformed diff. The server does not merge a patch whose context has changed. For that, apply it to a new branch whose `start` is the commit on which it was made, and merge that branch.

        A diff is applied without a process if it only adds, changes and deletes text files, and each hunk is at the line that it names.
      parameters: [{$ref: '#/components/parameters/transaction'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewPatch'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/BranchWritten'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/tags:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: createTag
      tags: [writing]
      summary: Create an annotated tag
      description: 'The tag is not signed. To create a lightweight tag, or to delete a tag, use `POST …/refs`.'
      parameters: [{$ref: '#/components/parameters/transaction'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewTag'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/TagWritten'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/merge-preview:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: previewMerge
      tags: [browsing]
      summary: Show what a merge would do
      description: 'The route merges `rev` into `base` as `git merge-tree` does, and stores nothing. It does not ask rules or scripts. It needs a process if both sides have changed a path, or if they have several merge bases. Commits without a common ancestor get 400. Each page repeats the merge, and ends after 4 MiB of text.'
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {name: base, in: query, required: true, description: 'The branch that would get the merge, or another revision', schema: {type: string}}
        - {$ref: '#/components/parameters/cursor'}
        - {name: limit, in: query, description: Conflicts, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/MergePreview'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/diff:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showDiff
      tags: [browsing]
      summary: Show the changes of a commit
      description: 'A page ends early after 4 MiB of patches. A diff with too many files always gets 429, so narrow it with `path`.'
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: base, in: query, description: Compare with this revision instead of the first parent, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: merge_base, in: query, description: 'Compare like `git diff BASE...REV`. The status is 400 without common history', schema: {type: boolean, default: false}}
        - {name: patches, in: query, description: 'If false, a file has only change, old and new', schema: {type: boolean, default: true}}
        - {name: ignore_whitespace, in: query, description: 'Compare like `git diff -w`, which also ignores CR. A file without other changes stays in the list, with an empty `patch`', schema: {type: boolean, default: false}}
        - {name: utf16, in: query, description: 'Compare files in UTF-16 as text. Otherwise they are binary, as in Git', schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [repository, head, commit, base, file_count, files, next]
                properties:
                  repository: {type: string}
                  head: {type: string, nullable: true}
                  is_mirror: {$ref: '#/components/schemas/IsMirror'}
                  commit: {$ref: '#/components/schemas/Commit'}
                  base: {type: string, nullable: true}
                  file_count: {type: integer}
                  files: {type: array, items: {$ref: '#/components/schemas/FileChange'}}
                  next: {$ref: '#/components/schemas/Next'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/text:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showText
      tags: [browsing]
      summary: 'Describe an entry, and decode its text'
      description: |-
        The entry has its details. `text`, `markdown`, `search`, `diff` and `blame` decode files alike. The first row that fits applies:

        | file | `encoding` |
        |---|---|
        | UTF-16 with a byte order mark, or declared as UTF-16 | `utf-16le` or `utf-16be` |
        | any other with a NUL in its first 8,000 bytes | null: the file is binary, and has no `text` |
        | valid UTF-8, unless it is declared as ISO-2022 and uses that | `utf-8` or `utf-8-bom` |
        | with a declared encoding | that name, in lower case |
        | any other | the guess of uchardet, with `encoding_guessed`. If the file is mostly UTF-8, only its other lines are converted |

        - The attribute `encoding` of the commit that is shown counts first, then that of HEAD, then the repository's variable `gui.encoding`. Older commits therefore follow a new declaration.
        - `working-tree-encoding` counts like `encoding`. Git stores such files as UTF-8, so it affects only versions from before the attribute.
        - The names are those of `iconv --list`. Unknown names, UTF-32 and EBCDIC count as no declaration. As in browsers, Shift_JIS, GB2312, EUC-KR and ISO-8859-1 include the additions of Windows.
        - Bytes that the encoding lacks become U+FFFD. Lines end at LF, and a CR stays in the text. Only patches keep a byte order mark.
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {name: bytes, in: query, description: Decode at most this many bytes, schema: {type: integer, minimum: 1, maximum: 4194304, default: 1048576}}
        - {name: lfs, in: query, description: Decode an LFS file in place of its pointer, schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/TreeEntry'}, {$ref: '#/components/schemas/FileText'}]}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/markdown:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showMarkdown
      tags: [browsing]
      summary: 'Render a file, or the README of a folder'
      description: |-
        The route follows symbolic links. A README may have any letter case, and Markdown is preferred to plain text. For the root, `.github/` and `docs/` are tried next.

        Files that end in `.md`, `.markdown`, `.mdown`, `.mkd` or `.mkdn` have `html`: CommonMark with tables, task lists, strikethrough, bare URLs and footnotes. Front matter is shown as code. Tags such as `<script>`, `<style>` and `<title>` are shown as text. Other files have `text` instead, and so does Markdown beyond the limits.

        The HTML contains only the following:

        | part | form |
        |---|---|
        | elements | `a abbr b blockquote br caption cite code dd del details div dl dt em figcaption figure h1`–`h6 hr i img ins kbd li mark ol p pre q s samp small span strike strong sub summary sup table tbody td tfoot th thead tr tt u ul var wbr`, and disabled checkboxes |
        | plain attributes | `align alt colspan dir height open rowspan start title valign width` |
        | classes | `language-NAME` on `code`, `task-list-item`, `remote-picture` |
        | ids | begin with `user-content-`. The heading "Get started" has `user-content-get-started` |
        | links to other sites | `href` with `http`, `https` or `mailto`, and `rel` |
        | links and pictures in the repository | no `href` or `src`. Build them from `data-path`, which is relative to the root and escaped like `path_escaped`, and from `data-fragment` |
        | pictures from other sites | their `alt` text, in an `a` or `span` of the class `remote-picture` |
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/FileText'}, {$ref: '#/components/schemas/Document'}]}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/search:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showSearch
      tags: [browsing]
      summary: Search the content or the names of files
      description: 'The route searches the text files at or below `path`, except for the content of LFS files. There is no index. A page ends after reading 256 MiB or 65,536 files, or guessing 1,000 encodings, so it may be empty. Beyond 2,000,000 paths the status is 429.'
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: q, in: query, required: true, description: 'Text of at most 256 bytes, in which `+` is a space', schema: {type: string, minLength: 1}}
        - {name: regex, in: query, description: '`q` is a regular expression of RE2 that matches within a line, or within a path. It has no backreferences, lookaround, `\A`, `\z` or `\C`, and gets 400 if it compiles to more than 4,000 instructions. A page reads less for a complex one. A file is skipped if the bytes of one line, multiplied by the instructions, exceed about 130 million', schema: {type: boolean, default: false}}
        - {name: in, in: query, description: '`names` finds the paths that contain all words of `q`', schema: {type: string, enum: [content, names], default: content}}
        - {name: match_case, in: query, schema: {type: boolean, default: false}}
        - {name: limit, in: query, description: Files, schema: {type: integer, minimum: 1, maximum: 1000, default: 50}}
        - {name: lines, in: query, description: Lines of each file, schema: {type: integer, minimum: 0, maximum: 1000, default: 10}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/Page'}, {$ref: '#/components/schemas/FoundFiles'}]}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/blame:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showBlame
      tags: [browsing]
      summary: Show the last commit of each line
      description: 'Blame passes over the commits in `.git-blame-ignore-revs`, like `git blame --ignore-revs-file`. That file has one full id a line, and `#` begins a comment. It is read from the blamed commit, or else from HEAD. The route refuses binary files, and files of more than 8 MiB.'
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/filePath'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: limit, in: query, description: 'Lines', schema: {type: integer, minimum: 1, maximum: 10000, default: 2000}}
        - {name: ignore_revs, in: query, description: Pass over the commits in .git-blame-ignore-revs, schema: {type: boolean, default: true}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: '#/components/schemas/Page'}
                  - {type: object, required: [commits, ignored_revs, runs], properties: {commits: {$ref: '#/components/schemas/CommitsById'}, encoding: {type: string, description: Absent for UTF-8}, encoding_guessed: {type: boolean}, ignored_revs: {$ref: '#/components/schemas/IgnoredRevisions'}, runs: {type: array, items: {$ref: '#/components/schemas/BlameRun'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/archive:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: downloadArchive
      tags: [browsing]
      summary: Download the files of a commit
      description: 'The answer is what `git archive` writes.'
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {name: format, in: query, schema: {type: string, enum: [tar, tar.gz, tgz, tar.bz2, zip], default: tar.gz}}
        - {name: lfs, in: query, description: Send LFS files in place of their pointers, schema: {type: boolean, default: false}}
      responses:
        '304': {description: If-None-Match has the ETag}
        '412': {description: If-Match lacks the ETag}
        '200':
          description: OK
          headers: {Quorate-Commit: {schema: {type: string}}}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: renewInArchive
      tags: [repositories]
      summary: Write a new base to the backup archive
      requestBody: {required: true, content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The result, or one line for each step. The last line has the result or an error.
          content:
            application/json: {schema: {$ref: '#/components/schemas/RenewalResult'}}
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/RenewalResult'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories:
    get:
      operationId: listRepositories
      tags: [repositories]
      summary: List the repositories that the caller may read
      description: 'The list is sorted by name, and omits repositories that are being created or deleted. A node without a replica may list a new one a moment late. A node that is cut off answers 503, because its list may be old.'
      parameters: [{name: prefix, in: query, description: 'List only the names that begin with this text, such as `team/`', schema: {type: string}}, {$ref: '#/components/parameters/pageAfter'}, {$ref: '#/components/parameters/pageLimit'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [repositories], properties: {repositories: {type: array, items: {$ref: '#/components/schemas/Repository'}}, next: {type: integer, nullable: true}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createRepository
      tags: [repositories]
      summary: Create a repository
      description: 'The repository is usable at once. Its object format is `sha1` by default, unless the first push has `sha256`. A name that is still being deleted gets 409.'
      parameters: [{$ref: '#/components/parameters/creationId'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string}
                object_format: {$ref: '#/components/schemas/ObjectFormat'}
                default_branch: {type: string, description: 'A branch, or a full name below `refs/heads/`. Default: `main`'}
                replicas: {type: integer, minimum: 1, maximum: 5, description: 'Changes nothing, but makes the request fail with 400 if the cluster keeps fewer'}
                reuse_name: {type: boolean, description: 'Take a former name, which needs `admin` on either name, or the reserved name of a deleted repository'}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Repository'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showRepository
      tags: [repositories]
      summary: Describe a repository
      description: 'The answer includes everything that was committed before the request.'
      parameters: [{name: refs, in: query, description: Also list this many references, schema: {type: integer, minimum: 1, maximum: 10000}}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/RepositoryDetails'}}}}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: changeRepository
      tags: [repositories]
      summary: Change the default branch
      description: 'The change is one transaction. If only other branches exist, the status is 404, because clones would check out nothing.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [default_branch], properties: {default_branch: {type: string, description: 'A branch, or a full name below `refs/heads/`'}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/RepositoryDetails'}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteRepository
      tags: [repositories]
      summary: Delete a repository permanently
      description: |-
        The answer comes when the data is gone. The status is 503 if most replicas do not confirm, or if the archive still lacks the last push. It is 409 if the repository is renamed during that wait. `force` and `without_archive` need an administrator.

        To delete a repository with a name like `a/consumers/b`, add a final slash. Without it, the path names the consumer `b.git` of `a`.
      parameters:
        - {name: force, in: query, description: Also without a majority of its replicas, schema: {type: integer, enum: [0, 1]}}
        - {name: without_archive, in: query, description: Do not wait for the archive, schema: {type: integer, enum: [0, 1]}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [deleted], properties: {deleted: {type: string}, reserved_by: {type: array, description: 'The kinds of settings that keep the name reserved, if any', items: {type: string}}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/log:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showLog
      tags: [repositories]
      summary: 'List the changes of references, newest first'
      description: |-
        The log has one event for each changed reference, and also answers during an import. If the push options of the events are too large, the status is 429, and the message names a `limit` that fits.

        The server walks the history to find `forced`, and caches the results of long walks. A page ends early once those walks have read 200,000 commits. With `only_forced` it also ends after it has examined 1,000 events, or `limit` if that is more, so it may be empty.
      parameters:
        - {name: ref, in: query, description: 'A full name, or HEAD', schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 50}}
        - {name: filter, in: query, description: 'Only events whose reference or actor contains this text, in any letter case', schema: {type: string}}
        - {name: forced, in: query, description: 'Add `forced` to each event', schema: {type: boolean}}
        - {name: only_forced, in: query, description: 'Add `forced`, and omit the events for which it is false', schema: {type: boolean}}
        - {$ref: '#/components/parameters/cursor'}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [repository, head, events, next], properties: {repository: {type: string, description: The present name}, head: {type: string, nullable: true, description: The default branch}, is_mirror: {$ref: '#/components/schemas/IsMirror'}, events: {type: array, items: {$ref: '#/components/schemas/Event'}}, next: {$ref: '#/components/schemas/Next'}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/transactions/{id}:
    parameters: [{$ref: '#/components/parameters/repository'}, {$ref: '#/components/parameters/id'}]
    get:
      operationId: showTransaction
      tags: [repositories]
      summary: Show the outcome of a push
      description: |-
        The answer reflects everything that was committed before the request.

        | `state` | meaning |
        |---|---|
        | `committed` | The push is in the repository, at `lsn`. |
        | `aborted` | This node refused it with `code` and `reason`, and no attempt that it received can still commit. The client may retry with the same id. |
        | `in_flight` | An attempt is queued or in the log, or this node appended it and lost the leadership. Ask again. |
        | `not_found` | The push was not committed. It never arrived, another node aborted it, or this node has forgotten the abort. |
        | `too_old` | The push was not committed at the LSN `known_from` or later, but may have been before. |

        A node remembers its last 1024 aborts since it started, and only for ids that clients chose.

        A repository remembers all committed ids from `known_from` on, and those of the 16,384 changes of references before it. `known_from` is the beginning until there are about 16,384 entries, and then advances in the same steps on every node. If a client asks within 16,384 changes of its attempt, `too_old` therefore still means that the push was never committed.
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Outcome'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/config:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: listConfig
      tags: [repositories]
      summary: List the configuration
      description: 'The [variables](reference/repository_configuration.md) are in canonical spelling and byte order. `inherited` has the rules of the repository''s prefixes.'
      parameters: [{name: prefix, in: query, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [applied, config, inherited]
                properties:
                  applied: {type: integer}
                  config: {$ref: '#/components/schemas/Variables'}
                  inherited: {$ref: '#/components/schemas/Variables'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: changeConfig
      tags: [repositories]
      summary: Change several variables in one transaction
      description: 'An unsupported variable or a value of the wrong type gets 400.'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/VariableChanges'}}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [lsn, config]
                properties:
                  lsn: {type: integer, description: '0 if nothing changed'}
                  config: {$ref: '#/components/schemas/Variables'}
                  warning: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/config/{variable}:
    parameters: [{$ref: '#/components/parameters/repository'}, {$ref: '#/components/parameters/variable'}]
    put:
      operationId: setConfig
      tags: [repositories]
      summary: Replace the values of a variable
      description: 'The name of the variable may have plain slashes. An unsupported variable or a value of the wrong type gets 400.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [values]
              properties: {values: {type: array, description: 'An empty list unsets the variable', items: {type: string}}, expected: {type: array, description: 'The present values, or an empty list for an unset variable. The status is 409 if they differ', items: {type: string}}}
      responses:
        '200':
          description: OK
          content:
            application/json: {schema: {type: object, required: [name, values, lsn], properties: {name: {type: string}, values: {type: array, items: {type: string}}, lsn: {type: integer, description: '0 if nothing changed'}, warning: {type: string}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/fork:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: fork
      tags: [repositories]
      summary: Make a fork
      description: 'If a script refuses the fork, the status is 403 with the reason.'
      parameters: [{$ref: '#/components/parameters/creationId'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string}
                reuse_name: {type: boolean, description: 'Take a former or reserved name, like a creation'}
                rev: {type: string, description: 'The fork gets only its default branch, at this revision, instead of all branches and tags'}
                history: {type: boolean, description: 'If false, that branch has one new commit, with the files of `rev` or else of HEAD. The rules of the new name''s prefixes check it'}
                message: {type: string, description: 'Of that commit. Default: `Initial commit`'}
                author: {$ref: '#/components/schemas/NewPerson'}
      responses:
        '201': {description: Created, content: {application/json: {schema: {type: object, required: [name, from], properties: {name: {type: string}, from: {type: string}, warning: {type: string, description: 'The name exists in another letter case'}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/rename:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: rename
      tags: [repositories]
      summary: Rename a repository
      description: 'The status is 409 if the name is in use, and 403 if the rename needs `admin` on it.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}, reuse_name: {type: boolean}}}}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [name, from, gains, losses, hooks_begun, hooks_ended, rules_begun, rules_ended, nodes_not_told]
                properties:
                  name: {type: string}
                  from: {type: string}
                  warning: {type: string, description: 'For example, the name exists in another letter case'}
                  gains: {type: array, items: {$ref: '#/components/schemas/AccessShift'}}
                  losses: {type: array, items: {$ref: '#/components/schemas/AccessShift'}}
                  hooks_begun: {type: array, items: {type: string}}
                  hooks_ended: {type: array, items: {type: string}}
                  rules_begun: {type: array, items: {type: string}}
                  rules_ended: {type: array, items: {type: string}}
                  nodes_not_told: {type: array, items: {type: integer}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/gc:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: repack
      tags: [repositories]
      summary: Prune and repack
      description: 'The job prunes unreachable objects, and repacks into one pack. Only the serving node repacks, unless `unshare` is true. It skips packs that a fork shares, and those that another node may still copy.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, properties: {prune_seconds: {type: integer, description: 'For how much running time of the cluster an object must have been unreachable. Default: ten days'}, without_archive: {type: boolean, description: 'Also prune objects that are not archived yet. This needs an administrator'}, unshare: {type: boolean, description: 'Also repack the packs that a fork shares. Every replica repacks, and the job fails if one cannot'}, lfs_without_pointers: {type: boolean, description: 'Also remove the LFS files that no pointer keeps'}}}}}
      responses:
        '200':
          description: The result, or one line for each step. The last line has the result or an error.
          content:
            application/json: {schema: {$ref: '#/components/schemas/RepackResult'}}
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/RepackResult'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/fsck:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: check
      tags: [repositories]
      summary: Look for missing and damaged objects on all replicas
      description: 'The job writes recent objects to a pack, checks every replica, and replaces the damaged ones if another is intact and up to date. An `error` means that the check could not run. The repository is whole only if `damages` is 0 and no replica has `not_checked`.'
      requestBody: {required: true, content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: The result, or one line for each step. The last line has the result or an error.
          content:
            application/json: {schema: {$ref: '#/components/schemas/CheckResult'}}
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/CheckResult'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/purge/check:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: checkPurge
      tags: [repositories]
      summary: Find the ids for which the repository needs a purge
      description: 'The route needs `read`. A caller that may not read the origins of a fork gets all ids that its packs may have.'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ObjectIds'}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/ObjectIds'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/purged:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showPurgeList
      tags: [repositories]
      summary: List the purged ids that the repository refuses
      description: 'The route needs `admin`.'
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/ObjectIds'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/purged/lift:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: liftPurge
      tags: [repositories]
      summary: Accept purged ids again
      description: 'The route needs `admin`, and returns the ids that it has taken off the list. If one is not on the list, the status is 404 and nothing changes.'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ObjectIds'}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/ObjectIds'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/purge:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: purge
      tags: [repositories]
      summary: Remove objects permanently
      description: '[`quorate repo purge`](using/purging.md) then calls `purge/check` for each name in `forks`, or with `--family` purges each. With `--json` it adds `forks_with_objects` to the result, and with `--family` the results of the members as `family`.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [objects], properties: {objects: {type: array, description: 'Full ids of objects or LFS files', items: {type: string}}}}}}
      responses:
        '200':
          description: The result, or one line for each step. The last line has the result or an error.
          content:
            application/json: {schema: {$ref: '#/components/schemas/PurgeResult'}}
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/PurgeResult'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/restore:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: restore
      tags: [repositories]
      summary: Create the repository from one in the backup archive
      description: 'The caller needs `admin` on a prefix that covers both names, and must be an administrator of the server to name an `archive`. If the job ends with an error, such as the refusal of a bucket, the same request resumes the [restore](runbooks/restoring.md).'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [from]
              properties: {from: {type: string, description: 'The name of the repository in the archive'}, until_unix_micros: {type: integer, description: 'Restore the changes up to this moment'}, approximate: {type: boolean, description: 'Do not fail if a wrong clock leaves the moment uncertain'}, lsn: {type: integer, description: 'Restore the changes up to this entry'}, archive: {type: string, description: 'A former archive, as the server sees it'}, key_file: {type: string, description: 'The key of that archive, as the server sees it'}}
      responses:
        '200':
          description: The result, or one line for each step. The last line has the result or an error.
          content:
            application/json: {schema: {$ref: '#/components/schemas/RestoreResult'}}
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/RestoreResult'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/consumers:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: listConsumers
      tags: [consumers]
      summary: List the consumers
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [consumers], properties: {consumers: {type: array, items: {$ref: '#/components/schemas/Consumer'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createConsumer
      tags: [consumers]
      summary: Create a consumer
      description: 'The consumer starts with the next commit. A name in use gets 409, unless that consumer was cut off. A repository has at most 64 consumers.'
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string, description: '1 to 64 characters of `A-Z a-z 0-9 . _ -`. It must not begin with `.`'}}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Consumer'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/consumers/{consumer}:
    parameters: [{$ref: '#/components/parameters/repository'}, {$ref: '#/components/parameters/consumer'}]
    delete:
      operationId: removeConsumer
      tags: [consumers]
      summary: Remove a consumer
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [removed], properties: {removed: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/consumers/{consumer}/ack:
    parameters: [{$ref: '#/components/parameters/repository'}, {$ref: '#/components/parameters/consumer'}]
    post:
      operationId: acknowledge
      tags: [consumers]
      summary: Acknowledge all changes up to an entry
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [lsn], properties: {lsn: {type: integer, description: 'An older LSN changes nothing, and an uncommitted one gets 400'}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Consumer'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/changes:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showChanges
      tags: [consumers]
      summary: Read the changes after the acknowledged one
      description: 'The answer has no change if the wait ends without one. Reading acknowledges nothing. An unknown consumer gets 404. One that was cut off gets 410 with `lost_first` and `lost_last`, until you create it again.'
      parameters:
        - {name: consumer, in: query, required: true, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: wait, in: query, description: Seconds to wait for a change, schema: {type: integer, minimum: 0, maximum: 60, default: 0}}
      responses:
        '200':
          description: 'One line for each transaction, or one document with `Accept: application/json`'
          content:
            application/json: {schema: {type: object, required: [changes], properties: {changes: {type: array, items: {$ref: '#/components/schemas/Change'}}}}}
            application/x-ndjson: {schema: {$ref: '#/components/schemas/Change'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/whoami:
    get:
      operationId: showCaller
      tags: [access]
      summary: Describe the caller
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [user, token, administrator, session, grants, may_create, create_on_push]
                properties:
                  user: {type: string, nullable: true}
                  token: {type: string, nullable: true}
                  administrator: {type: boolean}
                  session: {type: boolean}
                  grants: {type: array, description: 'The user''s grants with their full level, except those outside of the token''s scope', items: {type: object, required: [scope, level, through], properties: {scope: {type: string}, level: {type: string}, through: {type: string, description: 'The subject of the grant'}}}}
                  may_create: {type: array, description: 'The scopes in which this credential can create repositories', items: {type: string}}
                  create_on_push: {type: boolean}
                  token_limits: {type: object, description: 'Present only if the token has any', required: [level, scope, refs], properties: {level: {type: string}, scope: {type: string}, refs: {$ref: '#/components/schemas/RefLimits'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/session:
    post:
      operationId: createSession
      tags: [access]
      summary: Exchange the caller's token for a session cookie
      responses:
        '201':
          description: Created
          content: {application/json: {schema: {type: object, required: [user, expires_unix], properties: {user: {type: string}, expires_unix: {type: integer}}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteSession
      tags: [access]
      summary: End the session of the cookie
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [nodes_not_told], properties: {nodes_not_told: {type: array, items: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/session/provider:
    get:
      operationId: beginProviderSignIn
      tags: [access]
      summary: Send a browser to the OpenID Connect provider
      security: []
      parameters:
        - {name: view, in: query, schema: {type: string}}
      responses:
        '303': {description: To the provider}
        default: {description: A page with the reason, content: {text/html: {}}}
  /api/v1/session/callback:
    get:
      operationId: finishProviderSignIn
      tags: [access]
      summary: Receive a browser from the provider
      security: []
      parameters:
        - {name: state, in: query, schema: {type: string}}
        - {name: code, in: query, schema: {type: string}}
      responses:
        '303': {description: To the view with a session cookie}
        default: {description: A page with the reason, content: {text/html: {}}}
  /api/v1/users:
    get:
      operationId: listUsers
      tags: [access]
      summary: List the users
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [users], properties: {users: {type: array, items: {$ref: '#/components/schemas/User'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createUser
      tags: [access]
      summary: Create a user
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string}
                robot: {type: boolean}
                administrator: {type: boolean}
                token: {type: string, description: The name of a first token}
      responses:
        '201':
          description: Created
          content:
            application/json:
              schema:
                type: object
                required: [name, token, first, expires_unix, nodes_not_told]
                properties:
                  name: {type: string}
                  token: {type: string, nullable: true}
                  first: {type: boolean, description: 'The server needed no token before'}
                  expires_unix: {type: integer, nullable: true}
                  nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/{user}:
    parameters: [{$ref: '#/components/parameters/user'}]
    patch:
      operationId: changeUser
      tags: [access]
      summary: 'Make a user an administrator, end that, or end a suspension'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, minProperties: 1, maxProperties: 1, properties: {administrator: {type: boolean}, suspended: {type: boolean, enum: [false]}}}}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [name, nodes_not_told]
                properties: {name: {type: string}, administrator: {type: boolean}, suspended: {type: boolean}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteUser
      tags: [access]
      summary: Delete a user
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [deleted, nodes_not_told, webhooks, mirrors, rules, locks, complete]
                properties:
                  deleted: {type: string}
                  nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}
                  webhooks: {type: array, description: 'The webhooks that the user added. They pause until a `PATCH`, which may be empty, adopts them', items: {type: object, required: [name, scope], properties: {name: {type: string}, scope: {type: string}}}}
                  mirrors: {type: array, description: 'The mirrors that the user added. Push mirrors pause until a `PATCH`, which may be empty, adopts them', items: {type: object, required: [repository, name, direction, url], properties: {repository: {type: string}, name: {type: string}, direction: {type: string}, url: {type: string}}}}
                  rules: {type: array, description: The rules of branches that name the user, items: {type: object, required: [scope, pattern], properties: {scope: {type: string}, pattern: {type: string}}}}
                  locks: {type: array, description: The LFS locks of the user, items: {type: object, required: [repository, path], properties: {repository: {type: string}, path: {type: string}}}}
                  complete: {type: boolean, description: False if there may be further rules or locks}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/{user}/tokens:
    parameters: [{$ref: '#/components/parameters/user'}]
    get:
      operationId: listTokens
      tags: [access]
      summary: List the tokens of a user
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [tokens], properties: {tokens: {type: array, items: {$ref: '#/components/schemas/Token'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createToken
      tags: [access]
      summary: Create a token
      description: 'The token expires no later than the caller''s.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties:
                name: {type: string}
                level: {$ref: '#/components/schemas/Level'}
                scope: {$ref: '#/components/schemas/Scope'}
                refs: {type: array, items: {type: string}, description: 'The token writes only the references that match one of these [patterns](using/building.md#a-token-for-each-job). It then has the level `write`'}
                expires_unix: {type: integer}
      responses:
        '201':
          description: Created
          content:
            application/json: {schema: {type: object, required: [name, token, expires_unix], properties: {name: {type: string}, token: {type: string}, expires_unix: {type: integer, nullable: true}, warning: {type: string}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/{user}/tokens/{token}:
    parameters: [{$ref: '#/components/parameters/user'}, {$ref: '#/components/parameters/token'}]
    delete:
      operationId: revokeToken
      tags: [access]
      summary: Revoke a token
      responses:
        '200':
          description: OK
          content:
            application/json: {schema: {type: object, required: [revoked, nodes_not_told], properties: {revoked: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/{user}/keys:
    parameters: [{$ref: '#/components/parameters/user'}]
    get:
      operationId: listKeys
      tags: [access]
      summary: List the SSH keys of a user
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [keys]
                properties: {keys: {type: array, items: {type: object, required: [name, key, created_unix, expires_unix, suspended], properties: {name: {type: string}, key: {type: string}, created_unix: {type: integer}, expires_unix: {type: integer, nullable: true}, suspended: {type: boolean}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: addKey
      tags: [access]
      summary: Add an SSH key
      description: 'The key expires no later than the caller''s token.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [name, key], properties: {name: {type: string}, key: {type: string}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {type: object, required: [name, expires_unix], properties: {name: {type: string}, expires_unix: {type: integer, nullable: true}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/users/{user}/keys/{key}:
    parameters: [{$ref: '#/components/parameters/user'}, {$ref: '#/components/parameters/key'}]
    delete:
      operationId: removeKey
      tags: [access]
      summary: Remove an SSH key
      responses:
        '200':
          description: OK
          content:
            application/json: {schema: {type: object, required: [removed, nodes_not_told], properties: {removed: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/signing-keys:
    get:
      operationId: listSigningKeys
      tags: [access]
      summary: List the keys with which backends sign tokens
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [signing_keys], properties: {signing_keys: {type: array, items: {$ref: '#/components/schemas/SigningKey'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: addSigningKey
      tags: [access]
      summary: Let a key sign tokens for a robot
      description: '[Building on Quorate](using/building.md#a-token-for-each-job) describes the tokens.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [name, robot, key], properties: {name: {type: string, description: 'The `kid` of its tokens'}, robot: {type: string}, key: {type: string, description: 'A public key in PEM: RSA of 2048 bits or more, or EC with P-256'}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/SigningKey'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/signing-keys/{key}:
    parameters: [{$ref: '#/components/parameters/key'}]
    delete:
      operationId: removeSigningKey
      tags: [access]
      summary: Remove a signing key, and so revoke its tokens
      responses:
        '200':
          description: OK
          content:
            application/json: {schema: {type: object, required: [removed, nodes_not_told], properties: {removed: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/events:
    get:
      operationId: listEvents
      tags: [events]
      summary: Read the feed of events
      description: 'The status is 409 if events after `after` are no longer kept, which names that field, or if the cluster version is below 7.'
      parameters:
        - {name: after, in: query, description: 'The `next` of the previous answer, the position of an event, or `now`. Default: the beginning', schema: {type: string}}
        - {name: scope, in: query, description: 'A repository or a prefix. Default: `*`, which includes the events without a scope', schema: {type: string}}
        - {name: limit, in: query, description: 'Default: 100', schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: wait, in: query, description: 'The seconds to wait for an event, if there is none', schema: {type: integer, minimum: 0, maximum: 60}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [events, next, more]
                properties:
                  events: {type: array, items: {$ref: '#/components/schemas/FeedEvent'}}
                  next: {type: string, description: 'It also passes the events that the caller may not see'}
                  more: {type: boolean, description: 'Further events follow, even if this page is empty'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/groups:
    get:
      operationId: listGroups
      tags: [access]
      summary: List the groups
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [groups]
                properties: {groups: {type: array, items: {type: object, required: [name, members], properties: {name: {type: string}, members: {type: array, items: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createGroup
      tags: [access]
      summary: Create a group
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/groups/{group}:
    parameters: [{$ref: '#/components/parameters/group'}]
    delete:
      operationId: deleteGroup
      tags: [access]
      summary: Delete a group
      responses:
        '200':
          description: OK
          content:
            application/json: {schema: {type: object, required: [deleted, nodes_not_told], properties: {deleted: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/groups/{group}/members/{user}:
    parameters: [{$ref: '#/components/parameters/group'}, {$ref: '#/components/parameters/user'}]
    put:
      operationId: addMember
      tags: [access]
      summary: Add a user to a group
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [added], properties: {added: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeMember
      tags: [access]
      summary: Remove a user from a group
      responses:
        '200':
          description: OK
          content:
            application/json: {schema: {type: object, required: [removed, nodes_not_told], properties: {removed: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/grants:
    get:
      operationId: listGrants
      tags: [access]
      summary: List the grants that the caller administers
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [grants], properties: {grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: setGrant
      tags: [access]
      summary: 'Set a grant, or take it back with the level none'
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Grant'}}}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema: {allOf: [{$ref: '#/components/schemas/Grant'}, {type: object, required: [nodes_not_told], properties: {nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}, warning: {type: string}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/webhooks:
    get:
      operationId: listWebhooks
      tags: [hooks]
      summary: List the webhooks
      parameters: [{name: repository, in: query, description: 'List those of this repository, with their progress', schema: {type: string}}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [webhooks], properties: {webhooks: {type: array, items: {$ref: '#/components/schemas/Webhook'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: addWebhook
      tags: [hooks]
      summary: Add a webhook
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, url, scope]
              properties:
                name: {type: string}
                url: {type: string}
                scope: {$ref: '#/components/schemas/Scope'}
                secret: {type: string}
                authorization: {type: string, description: 'The value of the Authorization header, such as "Bearer TOKEN". Empty: none'}
                on_refusal: {$ref: '#/components/schemas/OnRefusal'}
                feed: {type: boolean, description: 'The webhook also gets the [feed of events](using/building.md#following-events), from when this is set'}
      responses:
        '201': {description: Created, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}, warning: {type: string, description: 'The scope matches nothing so far or is a former name, or the host is not allowed yet'}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/webhooks/{webhook}:
    parameters: [{$ref: '#/components/parameters/webhook'}]
    patch:
      operationId: changeWebhook
      tags: [hooks]
      summary: Change a webhook, and keep its waiting events
      description: 'Only the given members change.'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                url: {type: string, description: 'The URL of a listing, sent back unaltered, keeps the user, password and query'}
                secret: {type: string, nullable: true, description: 'Null removes it'}
                authorization: {type: string, nullable: true, description: 'Null removes it'}
                on_refusal: {$ref: '#/components/schemas/OnRefusal'}
                feed: {type: boolean, description: 'The webhook also gets the [feed of events](using/building.md#following-events), from when this is set'}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeWebhook
      tags: [hooks]
      summary: Remove a webhook
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [removed], properties: {removed: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/webhooks/{webhook}/redeliver:
    parameters: [{$ref: '#/components/parameters/webhook'}]
    post:
      operationId: redeliver
      tags: [hooks]
      summary: Deliver events again
      description: 'The status is 409 if the webhook is paused.'
      parameters: [{name: repository, in: query, description: 'Without it, only a node with a replica can answer', schema: {type: string}}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [repository]
              properties: {repository: {type: string}, from: {type: integer, description: 'An LSN. Without it, the events that wait'}}
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [webhook, repository], properties: {webhook: {type: string}, repository: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/webhooks/{webhook}/skip:
    parameters: [{$ref: '#/components/parameters/webhook'}]
    post:
      operationId: skipEvent
      tags: [hooks]
      summary: Give up the event that has failed
      description: 'The status is 409 if no event has failed.'
      parameters: [{name: repository, in: query, required: true, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [webhook, repository, lsn], properties: {webhook: {type: string}, repository: {type: string}, lsn: {type: integer}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/hooks:
    get:
      operationId: listScripts
      tags: [hooks]
      summary: List the scripts
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [hooks], properties: {hooks: {type: array, items: {$ref: '#/components/schemas/Script'}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/hooks/{event}:
    parameters: [{$ref: '#/components/parameters/event'}]
    get:
      operationId: showScript
      tags: [hooks]
      summary: Show a script
      parameters: [{$ref: '#/components/parameters/scope'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/Script'}, {type: object, required: [script], properties: {script: {type: string}}}]}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: setScript
      tags: [hooks]
      summary: Set a script
      description: 'The route works only through the admin socket. A script that could not run gets 400. Only `post-receive` has `on_refusal`.'
      parameters: [{$ref: '#/components/parameters/scope'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [script], properties: {script: {type: string}, on_refusal: {$ref: '#/components/schemas/OnRefusal'}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [event, scope], properties: {event: {type: string}, scope: {type: string}, warning: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeScript
      tags: [hooks]
      summary: Remove a script
      description: 'The route works only through the admin socket.'
      parameters: [{$ref: '#/components/parameters/scope'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [event, scope], properties: {event: {type: string}, scope: {type: string}, warning: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/mirrors:
    get:
      operationId: listMirrors
      tags: [mirrors]
      summary: List the mirrors that the caller administers
      parameters: [{name: scope, in: query, schema: {type: string, default: '*'}}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [mirrors], properties: {mirrors: {type: array, items: {$ref: '#/components/schemas/Mirror'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: addMirror
      tags: [mirrors]
      summary: Add a mirror
      description: 'The status is 409 if the name is in use, and 403 if the host is not allowed.'
      parameters: [{name: repository, in: query, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              allOf:
                - {$ref: '#/components/schemas/MirrorDefinition'}
                - {type: object, properties: {credential: {type: string}, host_key: {type: string}, private_key: {type: string}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Mirror'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/mirrors/{mirror}:
    parameters: [{name: mirror, in: path, required: true, schema: {type: string}}]
    patch:
      operationId: setMirror
      tags: [mirrors]
      summary: Change a mirror and keep its state
      description: 'Only the given members change.'
      parameters: [{name: repository, in: query, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                url: {type: string}
                refs: {type: array, minItems: 1, items: {type: string}}
                every_seconds: {type: integer}
                credential: {type: string, nullable: true, description: Null removes it.}
                host_key: {type: string}
                private_key: {type: string}
                lfs: {type: boolean}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Mirror'}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeMirror
      tags: [mirrors]
      summary: Remove a mirror
      parameters: [{name: repository, in: query, required: true, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [repository, removed], properties: {repository: {type: string}, removed: {type: string}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/mirrors/{mirror}/sync:
    parameters: [{name: mirror, in: path, required: true, schema: {type: string}}]
    post:
      operationId: syncMirror
      tags: [mirrors]
      summary: Run a mirror and wait for it
      description: 'The job continues if the client leaves. Its result is the mirror even after a failure, so check `state` and `lacks_lfs_files`.'
      parameters: [{name: repository, in: query, required: true, schema: {type: string}}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {force: {type: boolean}}}}}}
      responses:
        '200':
          description: The result, or one line for each step. The last line has the result or an error.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Mirror'}}
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/Mirror'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/rules:
    parameters: [{name: scope, in: query, required: true, description: "A prefix such as team/, or *", schema: {type: string}}]
    get:
      operationId: listPrefixRules
      tags: [repositories]
      summary: List the rules of a prefix, and of the wider and narrower ones
      description: 'The route needs `read` on the prefix, and works like the `config` of a repository.'
      parameters: [{name: prefix, in: query, description: The beginning of the names of variables, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [config, inherited, narrower]
                properties:
                  config: {$ref: '#/components/schemas/Variables'}
                  inherited: {$ref: '#/components/schemas/Variables'}
                  narrower: {$ref: '#/components/schemas/Variables'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: changePrefixRules
      tags: [repositories]
      summary: Change rules of a prefix in one transaction
      description: 'The route needs `admin` on the prefix, and works like the `config` of a repository.'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/VariableChanges'}}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [config, nodes_not_told]
                properties:
                  config: {$ref: '#/components/schemas/Variables'}
                  nodes_not_told: {type: array, items: {type: integer}}
                  warning: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/quotas:
    get:
      operationId: listQuotas
      tags: [quotas]
      summary: List the quotas and their usage
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [quotas], properties: {quotas: {type: array, items: {$ref: '#/components/schemas/Quota'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: setQuota
      tags: [quotas]
      summary: Replace the limits of a scope
      description: 'A limit that is missing or null is removed.'
      parameters: [{name: scope, in: query, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/QuotaLimits'}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/Quota'}, {type: object, required: [nodes_not_told], properties: {nodes_not_told: {type: array, items: {type: integer}}, warning: {type: string}}}]}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeQuota
      tags: [quotas]
      summary: Remove the limits of a scope
      description: 'The status is 404 for a scope without a quota.'
      parameters: [{name: scope, in: query, required: true, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, required: [removed, nodes_not_told], properties: {removed: {type: string}, nodes_not_told: {type: array, items: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster:
    get:
      operationId: showCluster
      tags: [cluster]
      summary: Describe the nodes and partitions
      description: |-
        The status combines the reports of all nodes, and waits up to two seconds for one that does not answer. It also works without a majority. A page has only `partitions` and `next`.

        The whole status reads every partition, and the node holds the answer in memory. For monitoring, use `summary=true`. Its cost depends on the repositories that are open or changing, and on the different sets of members. The first summary after a start may read all partitions. After a recovery, it reads each repository whose members are not its first ones, until that was opened once.

        A summary has the same members and the same advice. `partitions` lists the first 200 partitions with each condition, the first 200 without any, and all that are damaged, copied or moved. The others share an item if they have the same members and condition. Such an item has the `id` and the name of its first partition, `count` and `sleeps`.
      parameters: [{name: summary, in: query, description: 'Partitions that are alike may share an item', schema: {type: boolean}}, {name: health, in: query, description: 'Add the member `health` to a summary. The status code is 200 whatever the verdict', schema: {type: boolean}}, {name: mirrors, in: query, description: 'False leaves out the member `mirrors`, which reads the state of every mirror', schema: {type: boolean}}, {$ref: '#/components/parameters/pageAfter'}, {$ref: '#/components/parameters/pageLimit'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/init:
    post:
      operationId: initCluster
      tags: [cluster]
      summary: Found the cluster
      description: 'A node that waits to join accepts the request only through its socket or from loopback. Before the bootstrap, all other routes but `/livez` answer 503. This one answers 503 if another node of `join` may belong to a cluster.'
      security: []
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [founded, nodes], properties: {founded: {type: boolean, description: 'False if the cluster already exists'}, nodes: {type: integer, description: 'The number of nodes that waited'}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/leader:
    post:
      operationId: transferLeadership
      tags: [cluster]
      summary: Make a node the leader of a partition
      description: 'The status is 404 if there is no such partition, 400 if the node is no voter that can lead it, and 503 if the partition has no leader.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [partition, node], properties: {partition: {type: integer}, node: {type: integer}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [partition, leader], properties: {partition: {type: integer}, leader: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/move:
    post:
      operationId: moveReplica
      tags: [cluster]
      summary: Move a replica to another node
      description: 'The node `to` must have no replica of the partition. The status is 404 if there is no such partition or node, 400 if `from` has no replica, and 409 if the replica cannot move now.'
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [partition, from, to], properties: {partition: {type: integer}, from: {type: integer}, to: {type: integer}}}
      responses:
        '202':
          description: Accepted
          content: {application/json: {schema: {type: object, required: [partition, from, to], properties: {partition: {type: integer}, from: {type: integer}, to: {type: integer}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/top:
    get:
      operationId: showUsage
      tags: [cluster]
      summary: Show which callers and repositories use the nodes
      description: 'Administrators get the 100 busiest callers and repositories of each node. A node that does not answer within three seconds has only `id` and `problem`.'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties:
                  nodes:
                    type: array
                    items:
                      type: object
                      required: [id]
                      properties:
                        id: {type: integer}
                        problem: {type: string}
                        memory_bytes: {type: integer}
                        memory_bytes_max: {type: integer}
                        callers: {type: array, items: {$ref: '#/components/schemas/NodeUse'}}
                        repositories: {type: array, items: {$ref: '#/components/schemas/NodeUse'}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/gitlab/check:
    get:
      operationId: checkGitLab
      tags: [cluster]
      summary: Have every node test its connection to GitLab
      description: 'The route needs an administrator. It takes up to 30 seconds, and answers 200 whatever `problems` it finds. Members that are unknown are null or absent.'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties:
                  nodes:
                    type: array
                    items:
                      type: object
                      required: [id, answered, listens, gitlab_version, clock_ahead_seconds, problems, settings]
                      properties:
                        id: {type: integer}
                        answered: {type: boolean}
                        listens: {type: boolean, nullable: true}
                        gitlab_version: {type: string, nullable: true, description: 'Known only if GitLab accepts the secret'}
                        newest_known_version: {type: string}
                        gitlab_is_newer: {type: boolean}
                        clock_ahead_seconds: {type: integer, nullable: true, description: 'Known only if GitLab sends a date'}
                        problems: {type: array, items: {type: string}}
                        settings: {type: object, nullable: true, additionalProperties: {type: string}, description: 'Digests are comparable only within one answer'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/lfs/bucket:
    get:
      operationId: showLfsBucket
      tags: [lfs]
      summary: Count the LFS files in the bucket and on the disks
      description: 'A file counts once for each repository that has it. Empty files never move, and do not count.'
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [target, recall, files_in_bucket, bytes_in_bucket, files_on_disks, bytes_on_disks, files_in_transit, unread_repositories, unused_copies, problems, damaged, damaged_list]
                properties:
                  target: {type: string, nullable: true, description: '`lfs.target` of the node that answers'}
                  recall: {type: boolean}
                  files_in_bucket: {type: integer}
                  bytes_in_bucket: {type: integer}
                  files_on_disks: {type: integer}
                  bytes_on_disks: {type: integer}
                  files_in_transit: {type: integer, description: 'The number of files that are being written to the bucket'}
                  unread_repositories: {type: integer, description: 'The number of repositories that could not be counted'}
                  unused_copies: {type: integer, description: 'The number of copies that wait for the end of `lfs.grace`'}
                  problems: {type: array, items: {type: string}}
                  damaged: {type: integer, description: 'The number of copies that are missing or damaged'}
                  damaged_list: {type: array, description: 'The first 100 of them', items: {type: object, required: [oid, size, repositories], properties: {oid: {type: string}, size: {type: integer}, repositories: {type: array, items: {type: string}}}}}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: changeLfsBucket
      tags: [lfs]
      summary: Begin or end a recall of all LFS files to the disks
      description: 'The answer comes before the files have moved.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [recall], properties: {recall: {type: boolean}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [recall], properties: {recall: {type: boolean}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/lfs/bucket/adopt:
    post:
      operationId: adoptLfsBucket
      tags: [lfs]
      summary: Use an empty `lfs.target` instead of the former bucket
      description: 'Nothing changes if the target is already that of the cluster.'
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [target], properties: {target: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/replicas:
    put:
      operationId: setReplicas
      tags: [cluster]
      summary: Set the number of voters of every repository
      description: 'The answer comes before the repositories have changed their voters.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [replicas], properties: {replicas: {type: integer, enum: [3, 5]}}}}}
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [replicas], properties: {replicas: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/room:
    get:
      operationId: showRoom
      tags: [cluster]
      summary: Estimate whether the data would fit without a node, or with more replicas
      parameters:
        - {name: without, in: query, description: 'The id of a node', schema: {type: integer}}
        - {name: replicas, in: query, schema: {type: integer, enum: [3, 5]}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [bytes, missing_bytes, short_nodes, unknown_nodes, unknown_repositories]
                properties:
                  bytes: {type: integer, description: 'The space that the new replicas need'}
                  missing_bytes: {type: integer, description: 'The space that the `short_nodes` lack in all'}
                  short_nodes: {type: array, items: {type: integer}}
                  unknown_nodes: {type: array, description: 'The nodes that could not be checked', items: {type: integer}}
                  unknown_repositories: {type: integer, description: 'The number of repositories that could not be checked'}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/finalize:
    post:
      operationId: finalize
      tags: [cluster]
      summary: Raise the cluster version
      description: 'Nothing changes if the version is the newest. A 503 names the nodes that are older or do not answer.'
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [before, version], properties: {before: {type: integer}, version: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/recovery:
    get:
      operationId: showRecovery
      tags: [cluster]
      summary: Summarize the survivors of a cluster without a majority
      description: 'The answer has what `quorate recover summary` prints, for each reachable node. The status is 409 if every repository has a majority. A 503 names a node that does not take part.'
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [summaries], properties: {summaries: {type: array, items: {type: object, additionalProperties: {}}}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: beginRecovery
      tags: [cluster]
      summary: Make the survivors a new cluster
      description: 'The answer to a [recovery](runbooks/recovery.md) comes once the survivors agree, and then they restart. The status is 400 if a history has yet to be chosen, and 409 if every repository has a majority. A 503 names a node that does not take part.'
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [survivors], properties: {survivors: {type: array, description: 'All reachable nodes', items: {type: integer}}, histories: {type: array, description: 'Choices such as `"1"` and `"group/project=4"`', items: {type: string}}}}}}
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [id], properties: {id: {type: string, description: 'The id of the new cluster'}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/recovery/result:
    get:
      operationId: showRecoveryResult
      tags: [cluster]
      summary: List what the nodes have set aside, and where they differ from the plan of a recovery
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [nodes]
                properties:
                  nodes:
                    type: array
                    items:
                      type: object
                      required: [id]
                      properties:
                        id: {type: integer}
                        error: {type: string, description: 'Replaces the other members if the node does not answer'}
                        set_aside:
                          type: array
                          description: 'The node''s former replicas'
                          items: {type: object, required: [partition, repository, path, unchosen], properties: {partition: {type: integer}, repository: {type: string}, path: {type: string}, unchosen: {type: boolean, description: 'Only a command deletes this replica'}}}
                        unchecked: {type: integer, description: 'The number of groups that were not yet compared with the plan'}
                        differences:
                          type: array
                          items: {type: object, required: [partition, repository, what], properties: {partition: {type: integer}, repository: {type: string}, what: {type: string}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}:
    parameters: [{$ref: '#/components/parameters/node'}]
    get:
      operationId: showNode
      tags: [cluster]
      summary: Count the replicas of a node
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [id, replicas, bytes, shared_bytes, leads, replicas_can_move, waits_for]
                properties:
                  id: {type: integer}
                  replicas: {type: integer, description: 'Does not count the replica of the catalog'}
                  bytes: {type: integer, description: 'An estimate that ignores replicas below 1 MiB'}
                  shared_bytes: {type: integer, description: 'The part of `bytes` that takes no space, because forks share files'}
                  leads: {type: integer}
                  replicas_can_move: {type: boolean, description: 'The other nodes can hold all replicas of a repository'}
                  waits_for:
                    type: array
                    description: What the removal of the node waits for. Empty unless it is being removed.
                    items: {type: object, required: [reason, repositories], properties: {reason: {type: string, description: 'Its wording may change'}, repositories: {type: array, items: {type: string}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeNode
      tags: [cluster]
      summary: Remove a node
      description: 'The node is removed once others have its replicas, or at once if it is unreachable. Its id is never reused. The status is 409 if a group could lose its majority, or if the node runs while a needed one is down.'
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [node], properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}/keep:
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: keepNode
      tags: [cluster]
      summary: Take back the removal of a node
      description: 'The status is 409 if the node is not leaving, or if it is too late.'
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [node], properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}/drain:
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: drainNode
      tags: [cluster]
      summary: Move the leaderships and replicas of a node to others
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [node], properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: endDrain
      tags: [cluster]
      summary: End the drain of a node
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [node], properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}/replace:
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: replaceNode
      tags: [cluster]
      summary: Give the replicas of an unreachable node to others now
      description: 'The node stays a member. The status is 409 if it runs, no other node is free, or a group has no majority.'
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [node], properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}/discard:
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: discardKept
      tags: [cluster]
      summary: Delete the former replicas that a node keeps
      description: 'The node deletes the former replicas of its `kept_partitions` and those that a recovery did not choose. It also stops reporting differences from the plan of a recovery.'
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, required: [node, replicas], properties: {node: {type: integer}, replicas: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}

components:
  securitySchemes: {bearer: {type: http, scheme: bearer}, basic: {type: http, scheme: basic, description: The password is a token}}
  parameters:
    repository: {name: repository, in: path, required: true, description: 'Its slashes may be plain or escaped as %2F', schema: {type: string}}
    variable: {name: variable, in: path, required: true, schema: {type: string}}
    consumer: {name: consumer, in: path, required: true, schema: {type: string}}
    user: {name: user, in: path, required: true, schema: {type: string}}
    token: {name: token, in: path, required: true, schema: {type: string}}
    key: {name: key, in: path, required: true, schema: {type: string}}
    group: {name: group, in: path, required: true, schema: {type: string}}
    webhook: {name: webhook, in: path, required: true, schema: {type: string}}
    id: {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/TransactionId'}}
    event: {name: event, in: path, required: true, schema: {$ref: '#/components/schemas/HookEvent'}}
    node: {name: node, in: path, required: true, schema: {type: integer}}
    creationId: {name: Quorate-Transaction, in: header, description: 'If an earlier request with this id has created the repository of that name, the answer is 201 again, or 503 while that request is unfinished. It needs cluster version 7', schema: {$ref: '#/components/schemas/TransactionId'}}
    pageAfter: {name: after, in: query, description: 'Ask for a page: 0, or the `next` of the previous page. Pages are in the order of partitions. A repository that exists throughout appears exactly once, even if it is renamed', schema: {type: integer, minimum: 0}}
    pageLimit: {name: limit, in: query, description: 'The greatest length of a page, which may be shorter or empty. Without `after`, it asks for the first page. Default: 1000', schema: {type: integer, minimum: 1, maximum: 10000}}
    rev: {name: rev, in: query, description: 'A branch, a tag, the id of a commit, or a form of gitrevisions(7) without a colon, such as `main~2`. The status is 404 if it names no commit. An abbreviated id must name a commit that a visible reference reaches, and so must a full id if `uploadpack.allowAnySHA1InWant` is false. `main^{/PATTERN}` takes the patterns of rules, with their limits, and searches the first 64 KiB of each message', schema: {type: string, default: HEAD}}
    path: {name: path, in: query, description: 'A file or folder, without wildcards. Default: the root. A `+` is a plus sign, unless the path exists only with a space there. `%2B` and `%20` are unambiguous', schema: {type: string}}
    filePath: {name: path, in: query, required: true, schema: {type: string}}
    cursor: {name: cursor, in: query, description: 'The member `next` of the previous page. It replaces `rev` and `base`, so a push between two pages changes nothing. Repeat the other parameters', schema: {type: string}}
    scope: {name: scope, in: query, description: 'Default: `*`', schema: {$ref: '#/components/schemas/Scope'}}
    transaction: {name: Quorate-Transaction, in: header, description: 'Makes a repeat safe for the next 16,384 changes of the repository. The repeat of a committed write gets the first answer without its `messages`. The server recognizes a repeat by its id and its references, and does not compare files or messages. Without the header, the server chooses an id', schema: {$ref: '#/components/schemas/TransactionId'}}
    gitProtocol: {name: Git-Protocol, in: header, schema: {type: string, example: 'version=2'}}
  responses:
    Error:
      description: 'An error. docs/using/api.md lists the codes, their statuses and what each promises'
      content: {application/json: {schema: {$ref: '#/components/schemas/ErrorAnswer'}}}
    DownloadError: {description: An error, content: {application/json: {schema: {$ref: '#/components/schemas/ErrorAnswer'}}, text/plain: {schema: {type: string}}}}
    LfsError: {description: An error, content: {application/vnd.git-lfs+json: {schema: {type: object, required: [message], properties: {message: {type: string}}}}}}
    Text: {description: An error, content: {text/plain: {schema: {type: string}}}}
  schemas:
    NodeUse:
      type: object
      required: [name, requests, waiting, processes, memory_bytes, requests_per_second]
      properties:
        name: {type: string}
        requests: {type: integer}
        waiting: {type: integer}
        processes: {type: integer}
        memory_bytes: {type: integer}
        requests_per_second: {type: number}
    Import:
      type: object
      description: Names of references are percent-encoded
      required: [state, object_format, head, head_changed_here, refs, next]
      properties:
        state: {type: string, enum: [none, unfinished, finished]}
        object_format: {$ref: '#/components/schemas/ObjectFormat'}
        head: {type: string}
        warning: {type: string, description: 'The name exists in another letter case'}
        head_changed_here: {type: boolean}
        refs: {type: array, items: {type: object, required: [ref, id, changed_here], properties: {ref: {type: string}, id: {type: string, nullable: true, description: 'Null for an imported reference that was deleted here'}, changed_here: {type: boolean}}}}
        next: {type: string, nullable: true, description: 'The `first` of the next page'}
    AccessShift:
      type: object
      required: [subject, before, after]
      properties:
        subject: {type: string}
        token: {type: string}
        before: {type: string, enum: [none, read, write, admin]}
        after: {type: string, enum: [none, read, write, admin]}
    Error:
      type: object
      required: [code, message]
      properties:
        code: {type: string}
        message: {type: string, description: 'For people. It names fields in double quotes, with the value if that matters, as in `"credential": null`. So do the `reason` and `warning` of a mirror or a webhook. The `quorate` command replaces them by its flags, and the web UI by its labels. A message names a flag only in the command for another task'}
        field: {type: string, description: 'The member of the body, or the parameter of the query, to correct or add. Absent if the error is about no single one'}
        lost_first: {type: integer, description: With status 410}
        lost_last: {type: integer, description: With status 410}
        path: {type: string, description: The file of a refused commit}
        path_escaped: {type: string}
        found: {type: string, nullable: true, description: What the branch or the file has in place of the expected id}
        conflicts: {type: array, description: 'Up to 1,000 conflicts of a merge', items: {type: object, required: [path, path_escaped], properties: {path: {type: string}, path_escaped: {type: string}}}}
    ErrorAnswer: {type: object, required: [error], properties: {error: {$ref: '#/components/schemas/Error'}, transaction: {$ref: '#/components/schemas/TransactionId'}}}
    LfsLink: {type: object, required: [href], properties: {href: {type: string}, header: {type: object, additionalProperties: {type: string}}, expires_in: {type: integer}}}
    JobLine:
      description: |-
        A job reports when it waits for its turn, and waits a few seconds if the repository was just reopened. After 10 seconds without progress, the server repeats the last line to keep the connection alive. The job ends safely within about a second if the client disconnects, and also when the server stops or the repository is deleted.

        After a temporary error, a job reports `waiting:` with the cause and tries again. When it has failed for ten minutes without progress, it ends with that cause. The code is `outcome_unknown` if the job may have changed something.

        If `Accept` admits `application/json` but no lines, the server sends nothing until the job has ended. It then sends the result alone, or the error with its usual status. Unlike other requests, a job that fails may keep the steps that it has completed. Its message then names them.
      type: object
      properties: {progress: {type: string}, error: {$ref: '#/components/schemas/Error'}}
    TransactionId: {type: string, pattern: '^[0-9a-fA-F]{32}$', description: '32 hexadecimal digits that the client never uses for anything else'}
    ObjectFormat: {type: string, enum: [sha1, sha256]}
    RefValue: {type: string, nullable: true, description: 'An object id, or "ref: NAME". Null if the reference does not exist'}
    Repository: {type: object, required: [name, partition, object_format, created_unix], properties: {name: {type: string}, created_unix: {type: integer, nullable: true, description: 'Null for a repository from before cluster version 7'}, warning: {type: string, description: 'The new name exists in another letter case'}, partition: {type: integer}, object_format: {$ref: '#/components/schemas/ObjectFormat'}}}
    RepositoryDetails:
      type: object
      description: '`head` may name a branch that does not exist yet'
      required: [name, partition, object_format, created_unix, head, ref_version, applied, description, may_configure, storage]
      properties:
        name: {type: string}
        partition: {type: integer}
        object_format: {$ref: '#/components/schemas/ObjectFormat'}
        created_unix: {type: integer, nullable: true, description: 'Null for a repository from before cluster version 7'}
        head: {$ref: '#/components/schemas/RefValue'}
        ref_version: {type: integer, description: 'The LSN of the last change of references, HEAD or configuration'}
        applied: {type: integer, description: 'The LSN of the snapshot'}
        description: {type: string, description: 'The variable gitweb.description, or empty'}
        may_configure: {type: boolean, description: Whether the caller may change the configuration}
        forked_from: {type: string}
        is_mirror: {$ref: '#/components/schemas/IsMirror'}
        mirror_count: {type: integer, description: 'The mirrors of both directions. Present only for a caller who may list them'}
        former_names: {type: array, items: {type: string}}
        storage: {$ref: '#/components/schemas/Storage'}
        refs:
          type: array
          items:
            type: object
            required: [ref, id]
            properties: {ref: {type: string}, id: {$ref: '#/components/schemas/RefValue'}, actor: {type: string}, time_unix_micros: {type: integer}}
    Storage:
      type: object
      description: 'The object files on the node that answers. The numbers come from directory listings, and omit the objects of the last few seconds, which are still in memory'
      required: [bytes, files, packs, objects, last_joined_unix_micros, upkeep, packs_to_join, loose_objects, objects_not_indexed, lfs_files, lfs_bytes]
      properties:
        bytes: {type: integer, description: 'The size of the packs and of Git''s indexes over them'}
        files: {type: integer, description: 'The number of those files and of loose objects'}
        packs: {type: integer}
        objects: {type: integer, description: 'An object that is in two packs counts twice'}
        last_joined_unix_micros: {type: integer, nullable: true, description: 'The last repack. Null if there was none'}
        upkeep: {type: string, enum: [none, when_idle, soon], description: 'Whether housekeeping has something to do. `when_idle` is when pushes pause, or up to two hours later if it gains little'}
        packs_to_join: {type: integer, description: 'Pending work of housekeeping'}
        loose_objects: {type: integer, description: 'Pending work of housekeeping'}
        objects_not_indexed: {type: integer, description: 'Pending work of housekeeping. A repository with few objects is not indexed'}
        lfs_files: {type: integer, description: 'The members above do not count LFS files'}
        lfs_bytes: {type: integer}
        shared_bytes: {type: integer, description: The part of the packs and LFS files that other repositories on the node have too. Only for server administrators.}
    Event:
      type: object
      required: [lsn, transaction, actor, time_unix_micros, ref, old, new, push_options]
      properties:
        lsn: {type: integer}
        transaction: {$ref: '#/components/schemas/TransactionId'}
        actor: {type: string, description: 'The author of the change'}
        time_unix_micros: {type: integer}
        ref: {type: string}
        old: {$ref: '#/components/schemas/RefValue'}
        new: {$ref: '#/components/schemas/RefValue'}
        push_options: {type: array, items: {type: string}}
        forced: {type: boolean, nullable: true, description: 'True if a tag moved or another reference lost commits, which `quorate repo log` marks `(forced)`. False for a fast-forward, a creation, a deletion or a change of HEAD. Null, or `(perhaps forced)`, if the new commit was pruned or purged, or a commit is unreadable'}
    Outcome:
      type: object
      required: [transaction, state, known_from]
      properties:
        transaction: {$ref: '#/components/schemas/TransactionId'}
        state: {type: string, enum: [committed, aborted, in_flight, not_found, too_old]}
        lsn: {type: integer}
        time_unix_micros: {type: integer}
        actor: {type: string}
        code: {type: string}
        reason: {type: string}
        known_from: {type: integer}
    Consumer:
      type: object
      required: [name, acknowledged, created, lag, cut_off]
      properties:
        name: {type: string}
        acknowledged: {type: integer}
        created: {type: integer}
        lag: {type: integer}
        cut_off: {type: boolean}
        lost_first: {type: integer}
        lost_last: {type: integer}
    Change:
      type: object
      description: '`head`, `config`, `lfs_files` and `lfs_locks` are present only if they changed'
      required: [lsn, transaction, actor, time_unix_micros, refs]
      properties:
        lsn: {type: integer}
        transaction: {$ref: '#/components/schemas/TransactionId'}
        actor: {type: string}
        time_unix_micros: {type: integer}
        head: {type: object, required: [old, new], properties: {old: {$ref: '#/components/schemas/RefValue'}, new: {$ref: '#/components/schemas/RefValue'}}}
        refs:
          type: array
          items: {type: object, required: [ref, old, new], properties: {ref: {type: string}, old: {$ref: '#/components/schemas/RefValue'}, new: {$ref: '#/components/schemas/RefValue'}}}
        config:
          type: array
          items: {type: object, required: [name, old, new], properties: {name: {type: string}, old: {type: array, items: {type: string}}, new: {type: array, items: {type: string}}}}
        lfs_files: {type: array, description: 'The member is omitted for users from whom the repository hides references', items: {type: object, required: [old, new], properties: {old: {$ref: '#/components/schemas/LfsFileOrNull'}, new: {$ref: '#/components/schemas/LfsFileOrNull'}}}}
        lfs_locks: {type: array, items: {type: object, required: [old, new], properties: {old: {type: object, nullable: true, allOf: [{$ref: '#/components/schemas/LfsLock'}]}, new: {type: object, nullable: true, allOf: [{$ref: '#/components/schemas/LfsLock'}]}}}}
    LfsFileOrNull: {type: object, nullable: true, required: [oid, size], properties: {oid: {type: string}, size: {type: integer}}}
    LfsFilePage:
      type: object
      required: [files]
      properties:
        files:
          type: array
          items:
            type: object
            required: [oid, size, added_unix_micros, path]
            properties: {oid: {type: string}, size: {type: integer}, added_unix_micros: {type: integer, nullable: true, description: 'Null for a missing file'}, path: {type: string, nullable: true, description: 'Null if no reference reaches the file'}}
        next_cursor: {type: string}
    LfsFileCount: {type: object, required: [files, bytes], properties: {files: {type: integer}, bytes: {type: integer}}}
    LfsLock:
      type: object
      required: [id, path, locked_at, owner]
      properties:
        id: {type: string}
        path: {type: string}
        locked_at: {type: string, format: date-time}
        owner: {type: object, required: [name], properties: {name: {type: string}}}
    OneLfsLock:
      type: object
      required: [lock]
      properties: {lock: {$ref: '#/components/schemas/LfsLock'}, message: {type: string}}
    LfsLockPage:
      type: object
      required: [locks]
      properties: {locks: {type: array, items: {$ref: '#/components/schemas/LfsLock'}}, next_cursor: {type: string}}
    VerifiedLfsLocks:
      type: object
      required: [ours, theirs]
      properties:
        ours: {type: array, items: {$ref: '#/components/schemas/LfsLock'}}
        theirs: {type: array, items: {$ref: '#/components/schemas/LfsLock'}}
        next_cursor: {type: string}
    RepackResult:
      type: object
      required: [packs_joined, objects, loose_objects_packed, objects_removed, lfs_files_removed, lfs_bytes_removed, prune_error, waits_for_archive, waits_for_version, clock_doubt]
      properties:
        packs_joined: {type: integer}
        objects: {type: integer}
        loose_objects_packed: {type: integer}
        objects_removed: {type: integer}
        lfs_files_removed: {type: integer}
        lfs_bytes_removed: {type: integer}
        prune_error: {type: string, nullable: true, description: 'Why pruning has failed. The job repacks all the same, and `quorate repo gc` exits with 1'}
        waits_for_archive: {type: boolean, description: 'Objects were kept because they are not archived yet'}
        waits_for_version: {type: boolean, description: Nothing is removed by age before cluster version 7.}
        clock_doubt: {type: string, nullable: true, description: Always null.}
    CheckResult:
      type: object
      required: [packs, objects, damages, replacing, list, mended, lfs, replicas]
      properties:
        packs: {type: integer, description: 'The count on the node that answers'}
        objects: {type: integer, description: 'The count on the node that answers'}
        damages: {type: integer, description: 'The number of faults that remain'}
        incomplete: {type: string, description: 'Why the check could not follow the references to their end'}
        replacing: {type: boolean, description: 'The node that answers is damaged. It refuses requests for the repository until it has a copy'}
        list:
          type: array
          description: 'The first 100 faults of each node'
          items:
            type: object
            required: [kind, name, reason, node]
            properties: {kind: {type: string, enum: [pack, reference, object, lfs_file], description: '`pack`: a byte of a pack or index, or an object''s hash, is wrong. `reference`: its object is missing, or a branch does not name a commit. `object`: a needed object is missing. `lfs_file`: the hash is wrong'}, name: {type: string}, reason: {type: string}, node: {type: integer}}
        mended:
          type: array
          description: 'The LFS files that were repaired'
          items: {type: object, required: [kind, name, reason, node], properties: {kind: {type: string}, name: {type: string}, reason: {type: string}, node: {type: integer}}}
        lfs_bucket:
          type: object
          description: 'Present if the repository has files in the LFS bucket'
          required: [checked, damaged, damaged_list]
          properties:
            checked: {type: boolean, description: 'False if the bucket could not be read'}
            damaged: {type: integer, description: 'The number of missing or damaged files. `damages` includes them'}
            damaged_list: {type: array, description: 'The ids of the first 100', items: {type: string}}
        lfs:
          type: object
          required: [files, missing, missing_list]
          properties:
            files: {type: integer}
            missing: {type: integer, description: 'The number of pointers whose file is missing. They are not damage'}
            missing_list: {type: array, description: 'The first 100 of them', items: {type: object, required: [oid, path], properties: {oid: {type: string}, path: {type: string}}}}
        replicas:
          type: array
          description: 'The node that answers comes first'
          items: {type: object, required: [node, damages, replaced], properties: {node: {type: integer}, damages: {type: integer}, replaced: {type: boolean, description: 'The replica was damaged, and is now an intact copy'}, not_checked: {type: string, description: 'Why the replica was not checked'}}}
    ObjectIds:
      type: object
      required: [objects]
      properties:
        objects: {type: array, items: {type: string}, description: Full ids of objects or LFS files}
    PurgeResult:
      type: object
      properties:
        objects: {type: integer, description: 'Includes the commits and trees that had to go with the named objects'}
        lfs_files: {type: integer}
        missed_nodes: {type: array, description: 'The nodes that may still have the bytes', items: {type: integer}}
        remembered: {type: boolean, description: Whether the cluster version allows purge lists}
        forks: {type: array, items: {type: string}, description: The members of the family that the caller may read}
        hidden_forks: {type: integer, description: 'The number of members that the caller may not read'}
        set_aside: {type: array, description: 'The former replicas of the repository, which a purge does not reach', items: {type: object, required: [node, path, unchosen], properties: {node: {type: integer}, path: {type: string}, unchosen: {type: boolean}}}}
        other_set_aside: {type: integer, description: 'The number of former replicas of other repositories that a recovery did not choose'}
        lfs_bucket: {type: object, description: 'Present if the repository may have had one of the files in the LFS bucket', required: [erased, keeps_versions], properties: {erased: {type: boolean, description: 'If false, repeat the request'}, keeps_versions: {type: boolean, nullable: true, description: 'The bucket has versioning. Null if the server could not find out'}}}
        archive: {type: object, required: [purged_on_restore, expires_unix, keeps_versions], properties: {purged_on_restore: {type: boolean}, expires_unix: {type: integer, nullable: true}, keeps_versions: {type: boolean, nullable: true, description: 'The archive''s bucket has versioning. Null if the server could not find out'}}}
        reached:
          type: array
          items: {type: object, required: [object, references], properties: {object: {type: string}, references: {type: array, items: {type: string}}}}
          description: 'The objects that references still reach. If the member is present, nothing was removed'
    RenewalResult: {type: object, required: [lsn], properties: {lsn: {type: integer}}}
    RestoreResult:
      type: object
      description: '`lsn` and `unix_micros` describe the last restored change'
      required: [changes, lsn, unix_micros, warnings]
      properties:
        changes: {type: integer}
        lsn: {type: integer}
        unix_micros: {type: integer}
        warnings: {type: array, items: {type: string}}
        incomplete: {type: string, description: 'Why the repository may not be as it was, for example after damage'}
        first_omitted:
          type: object
          description: The first change after the moment, if the archive has one
          required: [lsn, unix_micros, actor, summary]
          properties: {lsn: {type: integer}, unix_micros: {type: integer}, actor: {type: string}, summary: {type: string}}
    IsMirror: {type: boolean, description: Present if a pull mirror fills the repository}
    Next: {type: string, nullable: true, description: The cursor of the next page. Null on the last one}
    Page:
      type: object
      required: [repository, head, commit, path, path_escaped, next]
      properties:
        repository: {type: string, description: The present name}
        head: {type: string, nullable: true, description: The default branch}
        is_mirror: {$ref: '#/components/schemas/IsMirror'}
        commit: {type: string}
        path: {type: string}
        path_escaped: {type: string, description: 'The exact bytes of the path, percent-encoded'}
        next: {$ref: '#/components/schemas/Next'}
    TreeEntry:
      type: object
      description: '`target`, `url`, `lfs` and their companions need `details=true`'
      required: [name, path, path_escaped, type, mode, id, size]
      properties:
        name: {type: string}
        path: {type: string}
        path_escaped: {type: string}
        type: {type: string, enum: [file, folder, link, submodule]}
        mode: {type: string}
        id: {type: string}
        size: {type: integer, nullable: true}
        last_commit: {type: string, description: With last_commits. A key of commits}
        target: {type: string, description: The content of a link}
        target_path: {type: string, description: 'Where a link leads, if that is in the commit'}
        target_path_escaped: {type: string}
        target_type: {type: string, enum: [file, folder, submodule]}
        url: {type: string, nullable: true, description: 'The URL of a submodule in `.gitmodules`. Its scheme is not checked'}
        lfs: {type: object, description: 'Present for an LFS pointer', required: [oid, size], properties: {oid: {type: string}, size: {type: integer}}}
    FileText:
      type: object
      required: [repository, head, commit, text, encoding, encoding_guessed, cut]
      properties:
        repository: {type: string}
        head: {type: string, nullable: true}
        is_mirror: {$ref: '#/components/schemas/IsMirror'}
        commit: {type: string}
        text: {type: string, nullable: true, description: Plain text. Escape it before you show it as HTML}
        encoding: {type: string, nullable: true, description: 'In lower case, such as utf-8, utf-8-bom, utf-16le or shift_jis'}
        encoding_guessed: {type: boolean}
        cut: {type: boolean, description: 'The text is truncated'}
    Document:
      type: object
      required: [path, path_escaped, html, problem]
      properties:
        path: {type: string, nullable: true, description: The file that is shown}
        path_escaped: {type: string, nullable: true}
        html: {type: string, nullable: true, description: 'Safe as the content of a `div`: nothing in it runs or loads. Every other string is plain text that you must escape'}
        problem: {type: string, nullable: true, description: Why Markdown has text in place of html}
    FoundFiles:
      type: object
      required: [skipped, files]
      properties:
        skipped: {type: integer, description: 'The number of files that this page has left out, because they have more than 8 MiB or a line that is too long for the pattern'}
        files:
          type: array
          items:
            type: object
            required: [path, path_escaped, type, line_count, lines]
            properties:
              path: {type: string}
              path_escaped: {type: string}
              type: {type: string, enum: [file, folder, link, submodule]}
              line_count: {type: integer, description: 'The number of all lines that match'}
              lines:
                type: array
                description: '`before` and `after` have about 200 bytes each, and `match` at most 1,024. `cut` is true if the line is longer'
                items: {type: object, required: [number, before, match, after, cut], properties: {number: {type: integer}, before: {type: string}, match: {type: string}, after: {type: string}, cut: {type: boolean}}}
    Person:
      type: object
      nullable: true
      required: [name, email, time_unix, timezone]
      properties: {name: {type: string}, email: {type: string}, time_unix: {type: integer, nullable: true}, timezone: {type: string}}
    BriefCommit:
      type: object
      description: 'Its texts are converted to UTF-8, and names follow the `.mailmap` of HEAD. The subject, names and addresses are truncated to 1 KiB'
      required: [id, tree, parents, author, committer, subject]
      properties:
        id: {type: string}
        tree: {type: string}
        parents: {type: array, description: 'The first 256', items: {type: string}}
        author: {$ref: '#/components/schemas/Person'}
        committer: {$ref: '#/components/schemas/Person'}
        subject: {type: string}
    Commit:
      allOf:
        - {$ref: '#/components/schemas/BriefCommit'}
        - type: object
          required: [message, message_cut]
          properties:
            message: {type: string}
            message_cut: {type: boolean, description: 'The message has more than 32 KiB'}
            path: {type: string, description: With follow. The name of the file in this commit}
            path_escaped: {type: string}
            refs: {type: array, description: 'With `refs=true`: the first 10 branches and tags that point at the commit', items: {type: object, required: [ref, ref_escaped], properties: {ref: {type: string}, ref_escaped: {type: string}}}}
            ref_count: {type: integer, description: 'The number of all such references'}
    CommitsById: {type: object, additionalProperties: {$ref: '#/components/schemas/BriefCommit'}}
    FileVersion: {type: object, nullable: true, required: [path, path_escaped, mode, id], properties: {path: {type: string}, path_escaped: {type: string}, mode: {type: string}, id: {type: string}, encoding: {type: string, description: If the patch needed another one than UTF-8}, encoding_guessed: {type: boolean}}}
    FileChange:
      type: object
      required: [change, old, new]
      properties:
        change: {type: string, enum: [added, deleted, modified, renamed, type_changed]}
        old: {$ref: '#/components/schemas/FileVersion'}
        new: {$ref: '#/components/schemas/FileVersion'}
        binary: {type: boolean}
        too_large: {type: boolean, description: 'The patch has more than 1 MiB, or the versions exceed a limit. In the second case `added` and `removed` are 0'}
        added: {type: integer}
        removed: {type: integer}
        patch: {type: string, nullable: true, description: 'The hunks. Null with `binary` or `too_large`'}
        windows_1252_lines: {type: array, description: 'The lines of the patch that were converted from any encoding except UTF-16, counted from 0', items: {type: integer}}
    IgnoredRevisions:
      type: object
      nullable: true
      description: 'Null without a list'
      required: [commit, path, count, bad_lines]
      properties:
        commit: {type: string, description: The commit that has the list}
        path: {type: string}
        count: {type: integer, description: 'The number of its ids'}
        bad_lines: {type: array, description: 'The numbers of the first 10 lines that are neither an id nor a comment. Such lines have no effect', items: {type: integer}}
    BlameRun:
      type: object
      required: [commit, first_line, lines, path, path_escaped, original_line, previous]
      properties:
        commit: {type: string}
        first_line: {type: integer}
        lines: {type: array, items: {type: string}}
        path: {type: string, description: The name of the file in this commit}
        path_escaped: {type: string}
        original_line: {type: integer, description: The number of the first line in this commit}
        previous: {type: object, nullable: true, description: 'The commit and path for a blame before this commit. Null if this commit added the file', required: [commit, path, path_escaped], properties: {commit: {type: string}, path: {type: string}, path_escaped: {type: string}}}
    IdOrNull: {type: string, nullable: true, description: An object id. Null stands for no reference or file}
    NewPerson:
      type: object
      required: [name, email]
      properties: {name: {type: string}, email: {type: string}, time_unix: {type: integer, description: 'Default: now'}, timezone: {type: string, description: 'Default: `+0000`'}}
    BranchWrite:
      description: 'The request needs `branch` or `branch_escaped`. `old` is the id that the branch must have, or null if it must not exist. Without `old`, any value is accepted. The default `author` is the user''s name without an address, and the default `committer` is the author with the present time.'
      type: object
      properties:
        branch: {type: string, description: 'A name, or a full name below `refs/heads/`'}
        branch_escaped: {type: string}
        old: {$ref: '#/components/schemas/IdOrNull'}
        message: {type: string, description: 'A merge has the default `Merge ''SOURCE'' into ''BRANCH''`, and a squash the same with `Squash`'}
        author: {$ref: '#/components/schemas/NewPerson'}
        committer: {$ref: '#/components/schemas/NewPerson'}
    FileAction:
      description: 'The action needs `path` or `path_escaped`. `old_blob` is the id that the file must have before this action, or null if there must be no file. The route `tree` and the header `Quorate-Blob` report that id.'
      type: object
      properties:
        action: {type: string, enum: [write, create, update, move, delete, chmod], description: '`write`, the default, creates or replaces a file. `create` and `move` fail if `path` is an existing file. All three fail if it is a folder or a submodule. `update`, `move` and `chmod` need an existing file. `delete` takes a file or a folder'}
        path: {type: string}
        path_escaped: {type: string}
        from: {type: string, description: 'The old path of a `move`'}
        from_escaped: {type: string}
        content: {type: string, description: 'This or `content_base64` is required for `write`, `create` and `update`, and optional for `move`'}
        content_base64: {type: string, format: byte, description: 'It may have line breaks and lack its padding. Wrong padding gets 400'}
        executable: {type: boolean, description: 'Required for `chmod`. Without it a file keeps its mode'}
        link: {type: boolean, description: 'With true, the file becomes a symbolic link, and the content is its target of 1 to 4,095 bytes. With false, a link becomes a regular file. Both need a content. Without it a file keeps its type'}
        keep_folder: {type: boolean, description: 'With false, `create` and `move` replace a folder or a submodule at `path`, with all its files. With true, `delete` answers 409 for one. Default: true for `write`, `create` and `move`'}
        old_blob: {$ref: '#/components/schemas/IdOrNull'}
    NewCommit:
      allOf:
        - {$ref: '#/components/schemas/BranchWrite'}
        - type: object
          required: [message, files]
          properties:
            start: {type: string, description: 'The revision from which a new branch starts. It is required for a new branch, unless that is the repository''s first or `old` is null. Without it the commit has no parent'}
            start_escaped: {type: string}
            apply_attributes: {type: boolean, description: 'False stores the given bytes instead of what `git add` would. `messages` warns where they differ. Default: true'}
            files: {type: array, minItems: 1, maxItems: 1000, description: 'The actions are applied in their order', items: {$ref: '#/components/schemas/FileAction'}}
    NewMerge:
      description: Needs source or source_escaped
      allOf:
        - {$ref: '#/components/schemas/BranchWrite'}
        - {$ref: '#/components/schemas/Resolutions'}
        - type: object
          properties: {source: {type: string, description: 'A revision'}, source_escaped: {type: string}, squash: {type: boolean, description: 'With true, the source does not become a parent, as with `git merge --squash`. If no file would change, no commit is made. Like `resolutions`, it excludes a fast-forward'}, fast_forward: {type: string, enum: [never, allow, only], description: '`never`, the default, always makes a merge commit. `allow` fast-forwards if possible. `only` fails unless it can fast-forward'}}
    RefMoves:
      type: object
      required: [refs]
      properties:
        refs:
          type: array
          minItems: 1
          maxItems: 1000
          items:
            type: object
            required: [old, new]
            properties: {ref: {type: string}, ref_escaped: {type: string}, old: {$ref: '#/components/schemas/IdOrNull'}, new: {$ref: '#/components/schemas/IdOrNull'}}
    Resolution:
      description: 'The resolution needs `path` or `path_escaped`'
      type: object
      properties:
        action: {type: string, enum: [write, ours, theirs, delete], description: '`write`, the default, gives the file a content. `ours` takes the whole file of the branch and `theirs` that of the other side, and both delete it if that side has none. Where renames collide, a side can have conflict markers itself, and taking it gets 400'}
        path: {type: string}
        path_escaped: {type: string}
        content: {type: string, description: 'This or `content_base64` is required for `write`'}
        content_base64: {type: string, format: byte}
    Resolutions:
      type: object
      properties:
        resolutions: {type: array, minItems: 1, maxItems: 1000, description: 'One item for each path that is in conflict, and for no other. It needs `old`, and a full id as `source` or `commit`, so that it cannot undo a later change', items: {$ref: '#/components/schemas/Resolution'}}
        apply_attributes: {type: boolean, description: 'False stores the content of a resolution as it is, instead of what `git add` would. Default: true'}
    NewReplay:
      description: Needs commit or commit_escaped
      allOf:
        - {$ref: '#/components/schemas/BranchWrite'}
        - {$ref: '#/components/schemas/Resolutions'}
        - type: object
          properties:
            commit: {type: string, description: A revision}
            commit_escaped: {type: string}
            mainline: {type: integer, minimum: 1, description: 'The parent against which the change of a merge commit counts. Default: 1'}
            start: {type: string, description: 'The revision from which the branch starts if it does not exist'}
            start_escaped: {type: string}
    NewPatch:
      description: Needs patch or patch_base64
      allOf:
        - {$ref: '#/components/schemas/BranchWrite'}
        - type: object
          properties:
            patch: {type: string}
            patch_base64: {type: string, format: byte}
            start: {type: string, description: 'The revision from which the branch starts if it does not exist'}
            start_escaped: {type: string}
    NewTag:
      description: 'The request needs `tag` and `target`, or their escaped forms. The tag must not exist, unless `old` is its present id. The default `tagger` is the user''s name without an address.'
      type: object
      required: [message]
      properties:
        tag: {type: string, description: 'A name, or a full name below `refs/tags/`'}
        tag_escaped: {type: string}
        target: {type: string, description: 'A revision. The tag points at its commit'}
        target_escaped: {type: string}
        old: {$ref: '#/components/schemas/IdOrNull'}
        message: {type: string}
        tagger: {$ref: '#/components/schemas/NewPerson'}
    TagWritten:
      description: '`id` is the new tag object, and `old` the value before'
      allOf:
        - {$ref: '#/components/schemas/Written'}
        - {type: object, required: [id, old, ref, ref_escaped], properties: {id: {type: string}, old: {$ref: '#/components/schemas/IdOrNull'}, ref: {type: string}, ref_escaped: {type: string}}}
    ConflictSide: {type: object, nullable: true, description: Null if this side lacks the path, required: [mode, id], properties: {mode: {type: string}, id: {type: string}}}
    Conflict:
      type: object
      description: '`ours` is the version of `base`, and `theirs` that of `rev`. A file that gives way to a folder or to another type of file has the path `PATH~COMMIT`'
      required: [path, path_escaped, ancestor, ours, theirs, text]
      properties:
        path: {type: string}
        path_escaped: {type: string}
        ancestor: {$ref: '#/components/schemas/ConflictSide'}
        ours: {$ref: '#/components/schemas/ConflictSide'}
        theirs: {$ref: '#/components/schemas/ConflictSide'}
        text: {type: string, nullable: true, description: 'The file as the merge leaves it, with markers that name the two commits. Null if there is no file, or if it is binary, not UTF-8 or larger than 1 MiB'}
    MergePreview:
      type: object
      required: [repository, head, commit, base, merge_base, result, tree, conflict_count, conflicts, next]
      properties:
        repository: {type: string, description: The present name}
        head: {type: string, nullable: true, description: The default branch}
        is_mirror: {$ref: '#/components/schemas/IsMirror'}
        commit: {type: string, description: 'The commit of `rev`'}
        base: {type: string, description: 'The commit of `base`'}
        merge_base: {type: string}
        result: {type: string, enum: [up_to_date, fast_forward, clean, conflicts], description: '`up_to_date` means that `base` contains `rev`, and `fast_forward` the reverse'}
        tree: {type: string, nullable: true, description: 'The id that the merged tree would have. Null if there are conflicts'}
        conflict_count: {type: integer, description: 'The number of conflicts in all pages. Some conflicts between renamed folders have no path, and do not count'}
        conflicts: {type: array, items: {$ref: '#/components/schemas/Conflict'}}
        next: {$ref: '#/components/schemas/Next'}
    Written: {type: object, required: [transaction, lsn, messages], properties: {transaction: {$ref: '#/components/schemas/TransactionId'}, lsn: {type: integer, description: 'The entry in the repository''s log, or 0 if nothing had to change'}, messages: {type: string, description: 'Warnings, and the output of rules and scripts'}}}
    BranchWritten:
      description: '`commit` is the new value of the branch, and `old` the one before'
      allOf:
        - {$ref: '#/components/schemas/Written'}
        - {type: object, required: [commit, old, ref, ref_escaped], properties: {commit: {type: string}, old: {$ref: '#/components/schemas/IdOrNull'}, ref: {type: string}, ref_escaped: {type: string}}}
    Level: {type: string, enum: [read, write, admin]}
    Scope: {type: string, description: 'A repository, a prefix that ends with a slash, or *'}
    NodesNotTold: {type: array, items: {type: integer}, description: 'The nodes that are unreachable or cannot apply a change that takes rights away. The node that answers may be among them'}
    User:
      type: object
      required: [name, robot, issuer, subject, administrator, groups, created_unix, suspended]
      properties:
        name: {type: string}
        robot: {type: boolean}
        issuer: {type: string, nullable: true}
        subject: {type: string, nullable: true}
        administrator: {type: boolean}
        groups: {type: array, items: {type: string}}
        created_unix: {type: integer}
        suspended: {type: boolean}
    Token:
      type: object
      required: [name, level, scope, refs, created_unix, expires_unix, last_used_unix, suspended]
      properties:
        refs: {$ref: '#/components/schemas/RefLimits'}
        name: {type: string}
        level: {$ref: '#/components/schemas/Level'}
        scope: {$ref: '#/components/schemas/Scope'}
        created_unix: {type: integer}
        expires_unix: {type: integer, nullable: true}
        last_used_unix: {type: integer, nullable: true, description: 'Rounded down to a day'}
        suspended: {type: boolean}
    RefLimits: {type: array, nullable: true, items: {type: string}, description: 'The patterns of the references that the token may write. Null: all'}
    SigningKey:
      type: object
      required: [name, robot, fingerprint, created_unix]
      properties: {name: {type: string}, robot: {type: string}, fingerprint: {type: string, description: 'The JWK thumbprint with SHA-256 (RFC 7638)'}, created_unix: {type: integer}}
    FeedEvent:
      type: object
      required: [position, type, time_unix_micros, outcome, actor, credential, request_id, scope, name, user, source, partition, details]
      properties:
        position: {type: string, description: 'Later events have greater positions, compared as text'}
        type: {type: string, description: 'One of the [types](reference/feed_events.md), such as `token.created`'}
        time_unix_micros: {type: integer, description: 'By the clock of the node that recorded it'}
        outcome: {type: string, enum: [committed, unknown]}
        actor: {type: string, description: 'A user, an account on the admin socket, an address, or `quorate`'}
        credential: {type: string, nullable: true, description: 'The name of the token, key or job'}
        request_id: {type: string, nullable: true}
        scope: {type: string, nullable: true, description: 'The repository or prefix'}
        name: {type: string, nullable: true, description: 'The name of the changed object, unless that is a repository'}
        user: {type: string, nullable: true, description: 'The owner of a credential, or the member of a group'}
        source: {type: string, nullable: true}
        partition: {type: integer, nullable: true}
        details: {type: object, additionalProperties: {}}
    Grant:
      type: object
      required: [subject, level, scope]
      properties: {subject: {type: string}, level: {type: string, enum: [none, read, write, admin]}, scope: {$ref: '#/components/schemas/Scope'}}
    OnRefusal: {type: string, enum: [retry, skip]}
    HookEvent: {type: string, enum: [pre-receive, update, post-receive]}
    Webhook:
      description: The members from delivered on appear only with the parameter repository
      type: object
      required: [name, url, scope, signed, has_authorization, on_refusal, feed, created_unix, owner, deleted_owner]
      properties:
        name: {type: string}
        url: {type: string, description: 'It has `…@` in place of a user and password, and `?…` in place of a query. With the parameter `repository`, it is empty unless the caller administers the scope'}
        scope: {$ref: '#/components/schemas/Scope'}
        signed: {type: boolean, description: 'The webhook has a secret'}
        has_authorization: {type: boolean}
        feed: {type: boolean}
        feed_delivery: {type: object, description: 'In the list of all webhooks, for one that gets the feed', required: [delivered, attempts, next_unix, reason], properties: {delivered: {type: string, description: 'A position'}, attempts: {type: integer}, next_unix: {type: integer, nullable: true}, reason: {type: string, nullable: true}}}
        warning: {type: string, description: Only in the answer to a change}
        on_refusal: {$ref: '#/components/schemas/OnRefusal'}
        created_unix: {type: integer}
        owner: {type: string, nullable: true, description: 'Null if no user is known to have added the webhook, or the user was deleted'}
        deleted_owner: {type: string, nullable: true, description: 'If it is set, the webhook is paused until a change adopts it'}
        delivered: {type: integer, description: 'An LSN'}
        waiting: {type: integer, description: 'The number of pushes'}
        attempts: {type: integer}
        next_unix: {type: integer, nullable: true}
        reason: {type: string, nullable: true}
        refused: {type: integer, description: 'The number of skipped events'}
        last_refused: {type: object, nullable: true, required: [lsn, reason], properties: {lsn: {type: integer}, reason: {type: string}}}
    Variables:
      type: array
      items:
        type: object
        required: [name, values]
        properties:
          name: {type: string}
          values: {type: array, items: {type: string}}
          unknown: {type: array, description: 'The users and groups of a rule that no longer exist', items: {type: string}}
          scope: {type: string, description: The prefix that has this rule}
    VariableChanges:
      type: object
      required: [config]
      properties:
        config:
          type: array
          items:
            type: object
            required: [name, values]
            properties: {name: {type: string}, values: {type: array, items: {type: string}}, expected: {type: array, description: 'The present values, or an empty list for an unset variable. Send it to avoid overwriting another client''s change', items: {type: string}}}
    QuotaLimits:
      type: object
      properties:
        total_bytes: {type: integer, nullable: true, minimum: 0}
        each_bytes: {type: integer, nullable: true, minimum: 0}
        repositories: {type: integer, nullable: true, minimum: 0}
    MirrorDefinition:
      type: object
      required: [name, direction, url]
      properties:
        name: {type: string}
        direction: {type: string, enum: [pull, push]}
        url: {type: string}
        refs: {type: array, items: {type: string}}
        every_seconds: {type: integer}
        lfs: {type: boolean, description: 'False leaves LFS files out. Default: true'}
    Mirror:
      allOf:
        - {$ref: '#/components/schemas/MirrorDefinition'}
        - type: object
          required: [refs, every_seconds, lfs, repository, public_key, added_by, deleted_owner, state, running, reason, last_success_unix, success_age_seconds, next_unix, lacks_lfs_files]
          properties:
            refs: {type: array, items: {type: string}}
            every_seconds: {type: integer}
            lfs: {type: boolean}
            repository: {type: string}
            public_key: {type: string, nullable: true}
            added_by: {type: string, nullable: true}
            deleted_owner: {type: string, nullable: true, description: A push mirror of a deleted user is paused until a change adopts it}
            state: {type: string, enum: [ok, unchecked, late, partial, failing, stopped, paused]}
            running: {type: boolean}
            reason: {type: string, nullable: true}
            last_success_unix: {type: integer, nullable: true, description: 'Null without a known success'}
            success_age_seconds: {type: integer, description: 'Without a known success, it counts from the creation'}
            next_unix: {type: integer, nullable: true}
            warning: {type: string}
            lacks_lfs_files: {type: boolean}
            refs_changed: {type: integer, description: Only after a sync.}
            lfs_files_copied: {type: integer, description: Only after a sync.}
    Quota:
      type: object
      required: [scope, total_bytes, each_bytes, repositories, used_bytes, used_repositories, unmeasured_repositories, largest_bytes, largest_repository]
      properties:
        scope: {type: string}
        total_bytes: {type: integer, nullable: true}
        each_bytes: {type: integer, nullable: true}
        repositories: {type: integer, nullable: true}
        used_bytes: {type: integer, description: 'Omits the unmeasured repositories'}
        used_repositories: {type: integer}
        unmeasured_repositories: {type: integer, description: 'The number of repositories whose nodes do not answer'}
        largest_bytes: {type: integer}
        largest_repository: {type: string, nullable: true}
    Script:
      type: object
      required: [event, scope, bytes, on_refusal, created_unix]
      properties:
        event: {$ref: '#/components/schemas/HookEvent'}
        scope: {$ref: '#/components/schemas/Scope'}
        bytes: {type: integer}
        on_refusal: {$ref: '#/components/schemas/OnRefusal'}
        created_unix: {type: integer}
    Condition:
      type: object
      required: [code, severity, subject, text, remedy]
      properties:
        code: {type: string, description: 'The stable name of the fault. It is a heading in the runbooks'}
        severity: {type: string, enum: [error, warning], description: 'An error makes `cluster health` fail'}
        subject: {type: string, description: '`node ID`, `partition ID` for the first of those affected, `archive` or `cluster`'}
        text: {type: string, description: 'A phrase that describes the fault. Its wording may change'}
        remedy: {type: string, description: 'What an operator must do'}
    Cluster:
      type: object
      required: [partitions]
      properties:
        id: {type: string, description: 'The cluster''s identity, which only a recovery changes'}
        nodes: {type: array, items: {$ref: '#/components/schemas/Node'}}
        partitions: {type: array, items: {$ref: '#/components/schemas/Partition'}}
        next: {type: integer, nullable: true}
        conditions: {type: array, description: 'The faults that need attention, the most urgent first', items: {$ref: '#/components/schemas/Condition'}}
        advice: {type: array, description: 'What an operator must do, the most urgent first', items: {type: string}}
        replicas: {type: integer, description: 'The number of voters that each repository should have'}
        version: {type: integer, description: 'The cluster version'}
        lfs_bucket: {type: string, description: '`lfs.target`, if the node has one'}
        version_rise: {$ref: '#/components/schemas/UpgradeFinalizer'}
        archive: {$ref: '#/components/schemas/ArchiveStatus'}
        health:
          type: object
          description: 'The verdict that `quorate cluster health` and the web UI show. The wording of its texts may change'
          required: [healthy, troubles, tolerance, stops, nodes, partitions]
          properties:
            healthy: {type: boolean, description: '`troubles` is empty'}
            troubles: {type: array, description: 'A phrase for each reason why the cluster is not healthy: the text of each condition that is an error', items: {type: string}}
            tolerance: {type: string, description: 'A sentence on the failures of nodes and zones that the cluster would survive now'}
            stops: {type: string, description: 'A phrase that names the answering nodes that may be stopped, one at a time'}
            nodes: {type: array, items: {type: object, required: [id, answers, needed_by, troubles], properties: {id: {type: integer}, answers: {type: boolean}, needed_by: {type: string, nullable: true, description: 'A repository, or the catalog, that would have no majority without the node. Null: the node may be stopped'}, troubles: {type: array, description: 'Omits the node''s links to nodes that do not answer', items: {type: string}}}}}
            partitions: {type: array, description: 'Each item of the summary that has a trouble', items: {type: object, required: [id, trouble], properties: {id: {type: integer}, trouble: {type: string}}}}
        mirrors:
          type: object
          description: 'Present if there are any'
          required: [count, success_age_seconds_max, lacking_lfs_files, not_ok]
          properties: {count: {type: integer}, success_age_seconds_max: {type: integer}, lacking_lfs_files: {type: integer}, not_ok: {type: array, items: {$ref: '#/components/schemas/Mirror'}}}
        transfers:
          type: array
          description: 'The copies to the node that was asked'
          items: {type: object, required: [partition, from, bytes_done, bytes], properties: {partition: {type: integer}, from: {type: integer}, bytes_done: {type: integer}, bytes: {type: integer}}}
    Node:
      type: object
      description: 'Nullable members are null if the node does not answer'
      required: [id, http, peer, zone, release, alive, stopping, leaving, drained, read_replica, hold, outside_leader_zones, problems, troubles, unanswered, handicaps, sync_micros, links, join, spare_bytes, disk, fenced_partitions, damaged_partitions, kept_partitions, disputed_partitions, scrubbed_since_unix_micros, unreachable, events]
      properties:
        id: {type: integer}
        http: {type: string}
        peer: {type: string}
        zone: {type: string}
        release: {type: string, nullable: true, description: 'The release that the node runs'}
        alive: {type: boolean, description: 'The node that was asked can reach this one'}
        stopping: {type: boolean, description: 'The node has announced its stop'}
        leaving: {type: boolean, description: 'The node is being removed, and its replicas move to other nodes'}
        drained: {type: boolean, description: 'The node''s replicas move to other nodes, but it stays in the cluster'}
        read_replica: {type: boolean}
        hold: {type: array, description: 'The prefixes and names that a read replica holds. An empty list stands for all', items: {type: string}}
        outside_leader_zones: {type: boolean, description: 'The node reports that it is in none of the leader zones'}
        problems: {type: array, description: 'Why the node does not lead now, such as a wrong clock', items: {type: string}}
        troubles: {type: array, items: {type: string}, description: 'What an operator must repair on the node. Each text makes `cluster health` fail'}
        unanswered: {type: array, description: 'What the node has not reported although it is connected: `archive`, `damage`, `health`, `links`, `partitions`, `process` or `everything`. The other members then report nothing about that', items: {type: string}}
        handicaps: {type: array, description: 'Why the node leaves leading to others', items: {type: object, required: [kind, what], properties: {kind: {type: string, description: '`slow`, `far`, `flapping` or `recovering`'}, what: {type: string}}}}
        sync_micros: {type: integer, nullable: true, description: 'The typical recent sync of the node''s slowest volume. Null if unknown'}
        links:
          type: array
          description: 'What the node has measured of each other node. Empty if it does not answer'
          items:
            type: object
            required: [node, round_trip_micros, losses, flapping, ports]
            properties:
              node: {type: integer}
              round_trip_micros: {type: integer, nullable: true, description: 'Null without an answer'}
              losses: {type: integer, description: 'The losses of contact within five minutes'}
              flapping: {type: boolean}
              ports: {type: array, description: 'The ports that the node has checked: `HTTP` or `gRPC`', items: {type: object, required: [protocol, address, reachable], properties: {protocol: {type: string}, address: {type: string}, reachable: {type: boolean}}}}
        join: {type: boolean, nullable: true, description: 'The node was started with `--join`'}
        spare_bytes: {type: integer, nullable: true, description: 'What can be written to the node''s fullest disk before it refuses pushes'}
        disk: {type: object, nullable: true, description: 'The file system that has the least free space. `free_bytes` includes the reserve', required: [used_bytes, free_bytes], properties: {used_bytes: {type: integer}, free_bytes: {type: integer}}}
        fenced_partitions: {type: array, description: 'The partitions whose replica on the node stopped serving because of damage or a failed read', items: {type: integer}}
        damaged_partitions: {type: array, description: 'The partitions in which a request, a check or scrubbing has found damage on the node that no copy has replaced, also before a restart. Partition 1 stands for the node''s store: after a wrong checksum until the process ends, and after another failed read for ten minutes', items: {type: integer}, nullable: true}
        kept_partitions: {type: array, description: 'The partitions of which the node keeps a former replica, because that has changes which the group lacks. `GET /api/v1/cluster/recovery/result` lists what a recovery did not choose', items: {type: integer}, nullable: true}
        disputed_partitions: {type: array, description: 'The partitions in which a second check has refused the node''s last pruning', items: {type: integer}, nullable: true}
        scrubbed_since_unix_micros: {type: integer, nullable: true, description: 'All packs of the node were checked since then. Null before the first complete pass'}
        unreachable: {type: array, description: 'The nodes that this node cannot reach', items: {type: integer}, nullable: true}
        events: {type: array, description: 'The last ten faults that the node''s process has met within a day, such as a damaged log', items: {type: object, required: [time_unix_micros, what], properties: {time_unix_micros: {type: integer}, what: {type: string}}}}
    Partition:
      type: object
      required: [id, leader, voters, learners, applied, fenced, repositories, available, majority, replicas_missing, replicas, move]
      properties:
        id: {type: integer, description: '1 is the meta partition'}
        leader: {type: integer, description: 'A node, or 0 if unknown. A repository that is not in use has no open replica, and shows the node that led last'}
        voters: {type: array, items: {type: integer}}
        learners: {type: array, items: {type: integer}}
        applied: {type: integer, description: 'The position of the replica on the node that was asked, or 0 if that node has none'}
        fenced: {type: boolean, description: 'The replica on the node that was asked stopped serving. Damage in a closed partition may show only when it is opened'}
        repositories: {type: array, items: {type: string}}
        available: {type: boolean, description: 'A majority of the voters can be reached. A change of voters also needs a majority of the former ones. If that is missing, `voters` lists those'}
        majority: {type: integer, description: 'The votes that the partition needs. A removed node is not listed, but counts here until its vote is replaced'}
        replicas_missing: {type: integer, description: 'How many voters the partition lacks of the cluster''s `replicas`. With the default and fewer than three nodes, one voter is enough. Voters that cannot be reached count as missing'}
        count: {type: integer, description: 'The number of partitions that an item of a summary stands for'}
        sleeps: {type: boolean, description: 'None of those partitions is open, and they were not read. `leader` is any voter, and `applied` is 0'}
        replicas: {type: array, items: {$ref: '#/components/schemas/Replica'}}
        move: {type: object, nullable: true, description: 'An ordered move that has not ended', required: [from, to], properties: {from: {type: integer}, to: {type: integer}}}
    Replica:
      type: object
      required: [node, votes, behind]
      properties:
        node: {type: integer}
        votes: {type: boolean}
        behind: {type: integer, nullable: true, description: 'How many entries the replica lacks, as the leader knows. Null if no leader answers'}
        copy: {type: object, description: 'The node is copying the state of the partition from another one', required: [from, bytes_done, bytes], properties: {from: {type: integer}, bytes_done: {type: integer}, bytes: {type: integer}}}
    UpgradeFinalizer:
      type: object
      nullable: true
      description: 'Null if the cluster uses the newest version that this node supports'
      required: [to, time_unix_micros, waiting, held_back_by]
      properties:
        to: {type: integer, description: 'The next version'}
        time_unix_micros: {type: integer, nullable: true, description: 'The time of the automatic rise. Null while the nodes in `held_back_by` prevent it'}
        waiting: {type: array, description: 'The protections that begin with the rise', items: {type: string}}
        held_back_by: {type: array, items: {$ref: '#/components/schemas/NodeBehind'}}
    NodeBehind: {type: object, required: [node, reason], properties: {node: {type: integer}, reason: {type: string}}}
    ArchiveStatus:
      type: object
      required: [behind_seconds, unknown, nodes_without, failing]
      properties:
        behind_seconds: {type: integer, description: 'The age of the oldest unarchived change'}
        unknown: {type: string, nullable: true, description: 'Why more may be missing'}
        nodes_without: {type: array, items: {type: integer}}
        not_expired: {type: string, nullable: true, description: 'Why old files stay'}
        rehearsals:
          type: object
          required: [interval_seconds, oldest_seconds, pending, failing, without_room]
          properties:
            interval_seconds: {type: integer, description: '0 if rehearsals are off'}
            oldest_seconds: {type: integer}
            pending: {type: integer, description: 'A number of repositories'}
            failing: {type: array, items: {type: object, required: [what, reason], properties: {what: {type: string}, reason: {type: string}}}}
            without_room: {type: array, items: {type: object, required: [what, reason], properties: {what: {type: string}, reason: {type: string}}}}
        failing: {type: array, items: {type: object, required: [what, reason], properties: {what: {type: string}, reason: {type: string}}}}
