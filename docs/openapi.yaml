# A test compares this file with src/http/routes.cc line by line. Write each path unquoted with two spaces before it, and each method with four.
openapi: 3.0.3
info:
  title: Quorate
  version: v1
  description: >-
    The HTTP API of a Quorate node. docs/using/api.md explains it.
    A server without users needs no token, but serves only local clients. A JSON body has at most 64 KiB, except those of scripts and writes.
  license: {name: Apache-2.0}
servers:
  - url: http://127.0.0.1:7080
security: [{bearer: []}, {basic: []}, {}]
tags: [{name: git}, {name: lfs}, {name: server}, {name: browsing}, {name: writing}, {name: repositories}, {name: consumers}, {name: access}, {name: hooks}, {name: mirrors}, {name: quotas}, {name: cluster}]

paths:
  /{repository}/info/refs:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: advertise
      tags: [git]
      summary: List references and capabilities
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
        default: {description: An error as text or JSON}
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
        default: {description: An error as text or JSON}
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
                properties:
                  transfer: {type: string, enum: [basic]}
                  objects:
                    type: array
                    items:
                      type: object
                      properties:
                        oid: {type: string}
                        size: {type: integer}
                        authenticated: {type: boolean}
                        actions: {type: object, additionalProperties: {$ref: '#/components/schemas/LfsLink'}}
                        error: {type: object, properties: {code: {type: integer}, message: {type: string}}}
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
        - {name: id, in: query, schema: {type: string}}
        - {name: cursor, in: query, description: The next_cursor of the previous page, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 0}}
      responses:
        '200': {description: OK, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/LfsLockPage'}}}}
        default: {description: An object with a message}
    post:
      operationId: lock
      tags: [git]
      summary: Lock a path for Git LFS
      requestBody: {required: true, content: {application/vnd.git-lfs+json: {schema: {type: object, required: [path], properties: {path: {type: string}}}}}}
      responses:
        '201': {description: Locked, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/OneLfsLock'}}}}
        '409': {description: The path has this lock, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/OneLfsLock'}}}}
        default: {description: An object with a message}
  /{repository}/info/lfs/locks/verify:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: verifyLocks
      tags: [git]
      summary: List the locks of the caller and those of others
      requestBody: {required: true, content: {application/vnd.git-lfs+json: {schema: {type: object, properties: {cursor: {type: string}, limit: {type: integer}}}}}}
      responses:
        '200': {description: OK, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/VerifiedLfsLocks'}}}}
        default: {description: An object with a message}
  /{repository}/info/lfs/locks/{id}/unlock:
    parameters: [{$ref: '#/components/parameters/repository'}, {name: id, in: path, required: true, schema: {type: string}}]
    post:
      operationId: unlock
      tags: [git]
      summary: Remove a lock of Git LFS
      requestBody: {required: true, content: {application/vnd.git-lfs+json: {schema: {type: object, properties: {force: {type: boolean}}}}}}
      responses:
        '200': {description: OK, content: {application/vnd.git-lfs+json: {schema: {$ref: '#/components/schemas/OneLfsLock'}}}}
        default: {description: An object with a message}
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
  /api/v1/server:
    get:
      operationId: showServer
      tags: [server]
      summary: Describe the server
      security: []
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, properties: {version: {type: string}, ssh: {type: boolean}, ssh_base: {type: string, nullable: true}, has_users: {type: boolean}, url: {type: string}, provider: {type: object, nullable: true, properties: {name: {type: string}}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/refs:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showRefs
      tags: [browsing]
      summary: List references
      parameters:
        - {name: prefix, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/cursor'}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}}
        - {name: filter, in: query, description: 'A part of the name after the prefix, in any letter case', schema: {type: string}}
        - {name: names, in: query, description: 'Only these full names, separated by colons', schema: {type: string}}
        - {name: details, in: query, description: Add commit and tag, schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                properties:
                  repository: {type: string}
                  head: {type: string, nullable: true}
                  is_mirror: {$ref: '#/components/schemas/IsMirror'}
                  next: {$ref: '#/components/schemas/Next'}
                  refs:
                    type: array
                    items:
                      type: object
                      properties:
                        ref: {type: string}
                        ref_escaped: {type: string}
                        id: {type: string}
                        peeled: {type: string, nullable: true}
                        commit: {type: object, nullable: true, description: Without message and message_cut, allOf: [{$ref: '#/components/schemas/Commit'}]}
                        tag: {type: object, nullable: true, properties: {tagger: {$ref: '#/components/schemas/Person'}, message: {type: string}, message_cut: {type: boolean}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: moveRefs
      tags: [writing]
      summary: Move references, all or none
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
      parameters: [{name: first, in: query, description: The next of the previous page, schema: {type: string}}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Import'}}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: changeImport
      tags: [repositories]
      summary: Begin the import into an empty repository, or finish an import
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
      parameters:
        - {name: missing, in: query, schema: {type: boolean, default: false}}
        - {name: cursor, in: query, description: The next_cursor of the previous page, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 50000, default: 50000}}
      responses:
        '200':
          description: One line for each step. The last has the result or an error.
          content:
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/LfsFilePage'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/lfs/without-pointers:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showLfsFilesWithoutPointers
      tags: [repositories]
      summary: Count the LFS files that have no pointer in the repository
      responses:
        '200':
          description: One line for each step. The last has the result or an error.
          content:
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {type: object, properties: {files: {type: integer}, bytes: {type: integer}}}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/lfs/locks:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showLfsLocks
      tags: [repositories]
      summary: List the LFS locks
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
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}}
        - {name: last_commits, in: query, schema: {type: boolean, default: false}}
        - {name: details, in: query, description: 'Add what links, submodules and LFS pointers stand for', schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: '#/components/schemas/Page'}
                  - {type: object, properties: {entries: {type: array, items: {$ref: '#/components/schemas/TreeEntry'}}, commits: {$ref: '#/components/schemas/CommitsById'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/file:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: downloadFile
      tags: [browsing]
      summary: Download a file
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
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: base, in: query, description: Leave out the history of this revision, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 500, default: 50}}
        - {name: refs, in: query, description: Add the branches and tags of each commit, schema: {type: boolean, default: false}}
        - {name: follow, in: query, description: Follow a file past its renames, schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                allOf: [{$ref: '#/components/schemas/Page'}, {type: object, properties: {commit_count: {type: integer, description: On the first page with `base`}, commits: {type: array, items: {$ref: '#/components/schemas/Commit'}}}}]
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: commitFiles
      tags: [writing]
      summary: Commit files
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
      parameters: [{$ref: '#/components/parameters/transaction'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/NewMerge'}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/BranchWritten'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/diff:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showDiff
      tags: [browsing]
      summary: Show the changes of a commit
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: base, in: query, description: Compare with this revision instead of the first parent, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: merge_base, in: query, description: Compare with the merge base of base and rev, schema: {type: boolean, default: false}}
        - {name: patches, in: query, description: 'If false, a file has only change, old and new', schema: {type: boolean, default: true}}
        - {name: ignore_whitespace, in: query, description: Compare like git diff -w, schema: {type: boolean, default: false}}
        - {name: utf16, in: query, description: Compare files in UTF-16 as text, schema: {type: boolean, default: false}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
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
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/path'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: q, in: query, required: true, description: Literal text of at most 256 bytes, schema: {type: string, minLength: 1}}
        - {name: in, in: query, schema: {type: string, enum: [content, names], default: content}}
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
      parameters:
        - {$ref: '#/components/parameters/rev'}
        - {$ref: '#/components/parameters/filePath'}
        - {$ref: '#/components/parameters/cursor'}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 2000}}
        - {name: ignore_revs, in: query, description: Pass over the commits in .git-blame-ignore-revs, schema: {type: boolean, default: true}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                allOf:
                  - {$ref: '#/components/schemas/Page'}
                  - {type: object, properties: {commits: {$ref: '#/components/schemas/CommitsById'}, encoding: {type: string, description: Absent for UTF-8}, encoding_guessed: {type: boolean}, ignored_revs: {$ref: '#/components/schemas/IgnoredRevisions'}, runs: {type: array, items: {$ref: '#/components/schemas/BlameRun'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/archive:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: downloadArchive
      tags: [browsing]
      summary: Download the files of a commit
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
          description: One line for each step. The last has the result or an error.
          content:
            application/x-ndjson:
              schema:
                allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {type: object, properties: {lsn: {type: integer}}}}}]
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories:
    get:
      operationId: listRepositories
      tags: [repositories]
      summary: List the repositories that the caller may read
      parameters: [{$ref: '#/components/parameters/pageAfter'}, {$ref: '#/components/parameters/pageLimit'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, properties: {repositories: {type: array, items: {$ref: '#/components/schemas/Repository'}}, next: {type: integer, nullable: true}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createRepository
      tags: [repositories]
      summary: Create a repository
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
                default_branch: {type: string}
                replicas: {type: integer, enum: [1, 3]}
                reuse_name: {type: boolean}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Repository'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showRepository
      tags: [repositories]
      summary: Describe a repository
      parameters: [{name: refs, in: query, description: Also list this many references, schema: {type: integer, minimum: 1, maximum: 10000}}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/RepositoryDetails'}}}}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: changeRepository
      tags: [repositories]
      summary: Change the default branch
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [default_branch], properties: {default_branch: {type: string}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/RepositoryDetails'}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteRepository
      tags: [repositories]
      summary: Delete a repository permanently
      parameters:
        - {name: force, in: query, description: Also without a majority of its replicas, schema: {type: integer, enum: [0, 1]}}
        - {name: without_archive, in: query, description: Do not wait for the archive, schema: {type: integer, enum: [0, 1]}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {deleted: {type: string}, reserved_by: {type: array, items: {type: string}}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/log:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showLog
      tags: [repositories]
      summary: 'List the changes of references, newest first'
      parameters:
        - {name: ref, in: query, description: 'A full name, or HEAD', schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 10000, default: 50}}
        - {name: filter, in: query, description: A part of the reference or of the actor, schema: {type: string}}
        - {name: forced, in: query, description: Report whether each event dropped commits or moved a tag, schema: {type: boolean}}
        - {name: only_forced, in: query, description: Omit the events that were not forced, schema: {type: boolean}}
        - {$ref: '#/components/parameters/cursor'}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/Page'}, {type: object, properties: {events: {type: array, items: {$ref: '#/components/schemas/Event'}}}}]}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/transactions/{id}:
    parameters: [{$ref: '#/components/parameters/repository'}, {$ref: '#/components/parameters/id'}]
    get:
      operationId: showTransaction
      tags: [repositories]
      summary: Show the outcome of a push
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Outcome'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/config:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: listConfig
      tags: [repositories]
      summary: List the configuration
      parameters: [{name: prefix, in: query, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                properties:
                  applied: {type: integer}
                  config: {$ref: '#/components/schemas/Variables'}
                  inherited: {$ref: '#/components/schemas/Variables'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: changeConfig
      tags: [repositories]
      summary: Change several variables in one transaction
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
                properties:
                  lsn: {type: integer}
                  config: {$ref: '#/components/schemas/Variables'}
                  warning: {type: string}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/config/{variable}:
    parameters: [{$ref: '#/components/parameters/repository'}, {$ref: '#/components/parameters/variable'}]
    put:
      operationId: setConfig
      tags: [repositories]
      summary: Replace the values of a variable
      description: An empty list unsets it. The status is 409 if it does not have the expected values.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [values]
              properties: {values: {type: array, items: {type: string}}, expected: {type: array, items: {type: string}}}
      responses:
        '200':
          description: OK
          content:
            application/json: {schema: {type: object, properties: {name: {type: string}, values: {type: array, items: {type: string}}, lsn: {type: integer}, warning: {type: string}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/fork:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: fork
      tags: [repositories]
      summary: Make a fork
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}, reuse_name: {type: boolean}}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {type: object, properties: {name: {type: string}, from: {type: string}, warning: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/rename:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: rename
      tags: [repositories]
      summary: Rename a repository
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
                properties:
                  name: {type: string}
                  from: {type: string}
                  warning: {type: string}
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
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, properties: {prune_seconds: {type: integer}, without_archive: {type: boolean}, unshare: {type: boolean}, lfs_without_pointers: {type: boolean}}}}}
      responses:
        '200':
          description: One line for each step. The last has the result or an error.
          content:
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/RepackResult'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/fsck:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: check
      tags: [repositories]
      summary: Look for missing and damaged objects on all replicas
      requestBody: {required: true, content: {application/json: {schema: {type: object}}}}
      responses:
        '200':
          description: One line for each step. The last has the result or an error.
          content:
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/CheckResult'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/purge/check:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: checkPurge
      tags: [repositories]
      summary: Find the ids for which the repository needs a purge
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
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/ObjectIds'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/purged/lift:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: liftPurge
      tags: [repositories]
      summary: Accept purged ids again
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
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [objects], properties: {objects: {type: array, items: {type: string}}}}}}
      responses:
        '200':
          description: One line for each step. The last has the result or an error.
          content:
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/PurgeResult'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/restore:
    parameters: [{$ref: '#/components/parameters/repository'}]
    post:
      operationId: restore
      tags: [repositories]
      summary: Create the repository from one in the backup archive
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [from]
              properties: {from: {type: string}, until_unix_micros: {type: integer}, approximate: {type: boolean}, lsn: {type: integer}, archive: {type: string}, key_file: {type: string}}
      responses:
        '200':
          description: One line for each step. The last has the result or an error.
          content:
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
          content: {application/json: {schema: {type: object, properties: {consumers: {type: array, items: {$ref: '#/components/schemas/Consumer'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createConsumer
      tags: [consumers]
      summary: Create a consumer
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}}}}}}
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
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {removed: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/consumers/{consumer}/ack:
    parameters: [{$ref: '#/components/parameters/repository'}, {$ref: '#/components/parameters/consumer'}]
    post:
      operationId: acknowledge
      tags: [consumers]
      summary: Acknowledge all changes up to an entry
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [lsn], properties: {lsn: {type: integer}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Consumer'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/repositories/{repository}.git/changes:
    parameters: [{$ref: '#/components/parameters/repository'}]
    get:
      operationId: showChanges
      tags: [consumers]
      summary: Read the changes after the acknowledged one
      parameters:
        - {name: consumer, in: query, required: true, schema: {type: string}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: wait, in: query, description: Seconds to wait for a change, schema: {type: integer, minimum: 0, maximum: 60, default: 0}}
      responses:
        '200': {description: One line for each transaction, content: {application/x-ndjson: {schema: {$ref: '#/components/schemas/Change'}}}}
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
                properties:
                  user: {type: string, nullable: true}
                  token: {type: string, nullable: true}
                  administrator: {type: boolean}
                  session: {type: boolean}
                  grants: {type: array, items: {type: object, properties: {scope: {type: string}, level: {type: string}, through: {type: string}}}}
                  may_create: {type: array, items: {type: string}}
                  create_on_push: {type: boolean}
                  token_limits: {type: object, properties: {level: {type: string}, scope: {type: string}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/session:
    post:
      operationId: createSession
      tags: [access]
      summary: Exchange the caller's token for a session cookie
      responses:
        '201':
          description: Created
          content: {application/json: {schema: {type: object, properties: {user: {type: string}, expires_unix: {type: integer}}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteSession
      tags: [access]
      summary: End the session of the cookie
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, properties: {nodes_not_told: {type: array, items: {type: integer}}}}}}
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
          content: {application/json: {schema: {type: object, properties: {users: {type: array, items: {$ref: '#/components/schemas/User'}}}}}}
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
                properties:
                  name: {type: string}
                  token: {type: string, nullable: true}
                  first: {type: boolean}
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
                properties:
                  deleted: {type: string}
                  nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}
                  webhooks: {type: array, items: {type: object, properties: {name: {type: string}, scope: {type: string}}}}
                  mirrors: {type: array, items: {type: object, properties: {repository: {type: string}, name: {type: string}, direction: {type: string}, url: {type: string}}}}
                  rules: {type: array, description: The rules of branches that name the user, items: {type: object, properties: {scope: {type: string}, pattern: {type: string}}}}
                  locks: {type: array, description: The LFS locks of the user, items: {type: object, properties: {repository: {type: string}, path: {type: string}}}}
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
          content: {application/json: {schema: {type: object, properties: {tokens: {type: array, items: {$ref: '#/components/schemas/Token'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createToken
      tags: [access]
      summary: Create a token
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
                expires_unix: {type: integer}
      responses:
        '201':
          description: Created
          content:
            application/json: {schema: {type: object, properties: {name: {type: string}, token: {type: string}, expires_unix: {type: integer, nullable: true}, warning: {type: string}}}}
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
            application/json: {schema: {type: object, properties: {revoked: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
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
                properties: {keys: {type: array, items: {type: object, properties: {name: {type: string}, key: {type: string}, created_unix: {type: integer}, expires_unix: {type: integer, nullable: true}, suspended: {type: boolean}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: addKey
      tags: [access]
      summary: Add an SSH key
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [name, key], properties: {name: {type: string}, key: {type: string}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {type: object, properties: {name: {type: string}, expires_unix: {type: integer, nullable: true}}}}}}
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
            application/json: {schema: {type: object, properties: {removed: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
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
                properties: {groups: {type: array, items: {type: object, properties: {name: {type: string}, members: {type: array, items: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: createGroup
      tags: [access]
      summary: Create a group
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {type: object, properties: {name: {type: string}}}}}}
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
            application/json: {schema: {type: object, properties: {deleted: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/groups/{group}/members/{user}:
    parameters: [{$ref: '#/components/parameters/group'}, {$ref: '#/components/parameters/user'}]
    put:
      operationId: addMember
      tags: [access]
      summary: Add a user to a group
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {added: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeMember
      tags: [access]
      summary: Remove a user from a group
      responses:
        '200':
          description: OK
          content:
            application/json: {schema: {type: object, properties: {removed: {type: string}, nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/grants:
    get:
      operationId: listGrants
      tags: [access]
      summary: List the grants that the caller administers
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, properties: {grants: {type: array, items: {$ref: '#/components/schemas/Grant'}}}}}}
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
              schema: {allOf: [{$ref: '#/components/schemas/Grant'}, {type: object, properties: {nodes_not_told: {$ref: '#/components/schemas/NodesNotTold'}, warning: {type: string}}}]}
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
          content: {application/json: {schema: {type: object, properties: {webhooks: {type: array, items: {$ref: '#/components/schemas/Webhook'}}}}}}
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
      responses:
        '201': {description: Created, content: {application/json: {schema: {type: object, properties: {name: {type: string}, warning: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/webhooks/{webhook}:
    parameters: [{$ref: '#/components/parameters/webhook'}]
    patch:
      operationId: changeWebhook
      tags: [hooks]
      summary: Change a webhook, and keep its waiting events
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                url: {type: string}
                secret: {type: string, nullable: true}
                authorization: {type: string, nullable: true}
                on_refusal: {$ref: '#/components/schemas/OnRefusal'}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeWebhook
      tags: [hooks]
      summary: Remove a webhook
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {removed: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/webhooks/{webhook}/redeliver:
    parameters: [{$ref: '#/components/parameters/webhook'}]
    post:
      operationId: redeliver
      tags: [hooks]
      summary: Deliver events again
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
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {webhook: {type: string}, repository: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/webhooks/{webhook}/skip:
    parameters: [{$ref: '#/components/parameters/webhook'}]
    post:
      operationId: skipEvent
      tags: [hooks]
      summary: Give up the event that has failed
      parameters: [{name: repository, in: query, required: true, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, properties: {webhook: {type: string}, repository: {type: string}, lsn: {type: integer}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/hooks:
    get:
      operationId: listScripts
      tags: [hooks]
      summary: List the scripts
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, properties: {hooks: {type: array, items: {$ref: '#/components/schemas/Script'}}}}}}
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
          content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/Script'}, {type: object, properties: {script: {type: string}}}]}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: setScript
      tags: [hooks]
      summary: Set a script
      description: Only through the server's admin socket.
      parameters: [{$ref: '#/components/parameters/scope'}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [script], properties: {script: {type: string}, on_refusal: {$ref: '#/components/schemas/OnRefusal'}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {event: {type: string}, scope: {type: string}, warning: {type: string}}}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeScript
      tags: [hooks]
      summary: Remove a script
      description: Only through the server's admin socket.
      parameters: [{$ref: '#/components/parameters/scope'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {event: {type: string}, scope: {type: string}, warning: {type: string}}}}}}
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
          content: {application/json: {schema: {type: object, properties: {mirrors: {type: array, items: {$ref: '#/components/schemas/Mirror'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: addMirror
      tags: [mirrors]
      summary: Add a mirror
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
          content: {application/json: {schema: {type: object, properties: {repository: {type: string}, removed: {type: string}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/mirrors/{mirror}/sync:
    parameters: [{name: mirror, in: path, required: true, schema: {type: string}}]
    post:
      operationId: syncMirror
      tags: [mirrors]
      summary: Run a mirror and wait for it
      parameters: [{name: repository, in: query, required: true, schema: {type: string}}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {force: {type: boolean}}}}}}
      responses:
        '200':
          description: One line for each step. The last has the result or an error.
          content:
            application/x-ndjson:
              schema: {allOf: [{$ref: '#/components/schemas/JobLine'}, {type: object, properties: {result: {$ref: '#/components/schemas/Mirror'}}}]}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/rules:
    parameters: [{name: scope, in: query, required: true, description: "A prefix such as team/, or *", schema: {type: string}}]
    get:
      operationId: listPrefixRules
      tags: [repositories]
      summary: List the rules of a prefix, and of the wider and narrower ones
      parameters: [{name: prefix, in: query, description: The beginning of the names of variables, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                properties:
                  config: {$ref: '#/components/schemas/Variables'}
                  inherited: {$ref: '#/components/schemas/Variables'}
                  narrower: {$ref: '#/components/schemas/Variables'}
        default: {$ref: '#/components/responses/Error'}
    patch:
      operationId: changePrefixRules
      tags: [repositories]
      summary: Change rules of a prefix in one transaction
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
          content: {application/json: {schema: {type: object, properties: {quotas: {type: array, items: {$ref: '#/components/schemas/Quota'}}}}}}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: setQuota
      tags: [quotas]
      summary: Replace the limits of a scope
      parameters: [{name: scope, in: query, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/QuotaLimits'}}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/Quota'}, {type: object, properties: {nodes_not_told: {type: array, items: {type: integer}}, warning: {type: string}}}]}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeQuota
      tags: [quotas]
      summary: Remove the limits of a scope
      parameters: [{name: scope, in: query, required: true, schema: {type: string}}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: object, properties: {removed: {type: string}, nodes_not_told: {type: array, items: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster:
    get:
      operationId: showCluster
      tags: [cluster]
      summary: Describe the nodes and partitions
      description: A page has only `partitions` and `next`.
      parameters: [{name: summary, in: query, description: 'Partitions that are alike may share an item', schema: {type: boolean}}, {name: health, in: query, description: 'Adds that member to a summary', schema: {type: boolean}}, {name: mirrors, in: query, description: 'With false, the answer lacks that member', schema: {type: boolean}}, {$ref: '#/components/parameters/pageAfter'}, {$ref: '#/components/parameters/pageLimit'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/init:
    post:
      operationId: initCluster
      tags: [cluster]
      summary: Found the cluster
      description: A node that waits to join accepts it only through its socket or from loopback.
      security: []
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {founded: {type: boolean}, nodes: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/leader:
    post:
      operationId: transferLeadership
      tags: [cluster]
      summary: Make a node the leader of a partition
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [partition, node], properties: {partition: {type: integer}, node: {type: integer}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {partition: {type: integer}, leader: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/move:
    post:
      operationId: moveReplica
      tags: [cluster]
      summary: Move a replica to another node
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, required: [partition, from, to], properties: {partition: {type: integer}, from: {type: integer}, to: {type: integer}}}
      responses:
        '202':
          description: Accepted
          content: {application/json: {schema: {type: object, properties: {partition: {type: integer}, from: {type: integer}, to: {type: integer}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/top:
    get:
      operationId: showUsage
      tags: [cluster]
      summary: Show which callers and repositories use the nodes
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                properties:
                  nodes:
                    type: array
                    items:
                      type: object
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
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                properties:
                  nodes:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: integer}
                        answered: {type: boolean}
                        listens: {type: boolean, nullable: true}
                        gitlab_version: {type: string, nullable: true}
                        newest_known_version: {type: string}
                        gitlab_is_newer: {type: boolean}
                        clock_ahead_seconds: {type: integer, nullable: true}
                        problems: {type: array, items: {type: string}}
                        settings: {type: object, nullable: true, additionalProperties: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/replicas:
    put:
      operationId: setReplicas
      tags: [cluster]
      summary: Set the number of voters of every repository
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [replicas], properties: {replicas: {type: integer, enum: [3, 5]}}}}}
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {replicas: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/room:
    get:
      operationId: showRoom
      tags: [cluster]
      summary: Estimate whether the data would fit without a node, or with more replicas
      parameters:
        - {name: without, in: query, schema: {type: integer}}
        - {name: replicas, in: query, schema: {type: integer, enum: [3, 5]}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                properties:
                  bytes: {type: integer}
                  missing_bytes: {type: integer}
                  short_nodes: {type: array, items: {type: integer}}
                  unknown_nodes: {type: array, items: {type: integer}}
                  unknown_repositories: {type: integer}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/finalize:
    post:
      operationId: finalize
      tags: [cluster]
      summary: Raise the cluster version
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {before: {type: integer}, version: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/recovery:
    get:
      operationId: showRecovery
      tags: [cluster]
      summary: Summarize the survivors of a cluster without a majority
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, properties: {summaries: {type: array, items: {type: object}}}}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: beginRecovery
      tags: [cluster]
      summary: Make the survivors a new cluster
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [survivors], properties: {survivors: {type: array, items: {type: integer}}, histories: {type: array, items: {type: string}}}}}}
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {id: {type: string}}}}}}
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
                properties:
                  nodes:
                    type: array
                    items:
                      type: object
                      properties:
                        id: {type: integer}
                        error: {type: string}
                        earlier_release: {type: boolean}
                        set_aside:
                          type: array
                          items: {type: object, properties: {partition: {type: integer}, repository: {type: string}, path: {type: string}, unchosen: {type: boolean}}}
                        unchecked: {type: integer}
                        differences:
                          type: array
                          items: {type: object, properties: {partition: {type: integer}, repository: {type: string}, what: {type: string}}}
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
                properties:
                  id: {type: integer}
                  replicas: {type: integer}
                  bytes: {type: integer}
                  shared_bytes: {type: integer}
                  leads: {type: integer}
                  replicas_can_move: {type: boolean}
                  waits_for:
                    type: array
                    description: What the removal of the node waits for. Empty unless it is being removed.
                    items: {type: object, properties: {reason: {type: string}, repositories: {type: array, items: {type: string}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: removeNode
      tags: [cluster]
      summary: Remove a node
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}/keep:
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: keepNode
      tags: [cluster]
      summary: Take back the removal of a node
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}/drain:
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: drainNode
      tags: [cluster]
      summary: Move the leaderships and replicas of a node to others
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: endDrain
      tags: [cluster]
      summary: End the drain of a node
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}/replace:
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: replaceNode
      tags: [cluster]
      summary: Give the replicas of an unreachable node to others now
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {node: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/v1/cluster/nodes/{node}/discard:
    parameters: [{$ref: '#/components/parameters/node'}]
    post:
      operationId: discardKept
      tags: [cluster]
      summary: Delete the former replicas that a node keeps
      responses:
        '202': {description: Accepted, content: {application/json: {schema: {type: object, properties: {node: {type: integer}, replicas: {type: integer}}}}}}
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
    pageAfter: {name: after, in: query, description: 'Asks for a page in the order of partitions: 0, or the `next` of the page before', schema: {type: integer, minimum: 0}}
    pageLimit: {name: limit, in: query, description: 'The greatest length of a page. Without `after`, it asks for the first page', schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}}
    rev: {name: rev, in: query, description: 'A branch, tag or commit', schema: {type: string, default: HEAD}}
    path: {name: path, in: query, description: 'A file or folder. Without it, the top folder', schema: {type: string}}
    filePath: {name: path, in: query, required: true, schema: {type: string}}
    cursor: {name: cursor, in: query, description: The member next of the previous page, schema: {type: string}}
    scope: {name: scope, in: query, schema: {$ref: '#/components/schemas/Scope'}}
    transaction: {name: Quorate-Transaction, in: header, description: Makes a repeat safe, schema: {$ref: '#/components/schemas/TransactionId'}}
    gitProtocol: {name: Git-Protocol, in: header, schema: {type: string, example: 'version=2'}}
  responses:
    Error:
      description: 'An error. docs/using/api.md lists the codes, their statuses and what each promises'
      content: {application/json: {schema: {type: object, properties: {error: {$ref: '#/components/schemas/Error'}}}}}
    LfsError: {description: An error, content: {application/vnd.git-lfs+json: {schema: {type: object, properties: {message: {type: string}}}}}}
    Text: {description: An error, content: {text/plain: {schema: {type: string}}}}
  schemas:
    NodeUse:
      type: object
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
      properties:
        state: {type: string, enum: [none, unfinished, finished]}
        object_format: {$ref: '#/components/schemas/ObjectFormat'}
        head: {type: string}
        warning: {type: string}
        head_changed_here: {type: boolean}
        refs: {type: array, items: {type: object, properties: {ref: {type: string}, id: {type: string, nullable: true}, changed_here: {type: boolean}}}}
        next: {type: string, nullable: true}
    AccessShift:
      type: object
      properties:
        subject: {type: string}
        token: {type: string}
        before: {type: string, enum: [none, read, write, admin]}
        after: {type: string, enum: [none, read, write, admin]}
    Error:
      type: object
      properties:
        code: {type: string}
        message: {type: string, description: 'For people. It names the fields of the request in double quotes'}
        field: {type: string, description: 'The member of the body, or the parameter of the query, to correct or add. Absent if the error is about no single one'}
        lost_first: {type: integer, description: With status 410}
        lost_last: {type: integer, description: With status 410}
        path: {type: string, description: The file of a refused commit}
        path_escaped: {type: string}
        found: {type: string, nullable: true, description: What the branch or the file has in place of the expected id}
        conflicts: {type: array, description: Of a merge, items: {type: object, properties: {path: {type: string}, path_escaped: {type: string}}}}
    LfsLink: {type: object, properties: {href: {type: string}, header: {type: object, additionalProperties: {type: string}}, expires_in: {type: integer}}}
    JobLine: {type: object, properties: {progress: {type: string}, error: {$ref: '#/components/schemas/Error'}}}
    TransactionId: {type: string, pattern: '^[0-9a-fA-F]{32}$'}
    ObjectFormat: {type: string, enum: [sha1, sha256]}
    RefValue: {type: string, nullable: true, description: 'An object id, or "ref: NAME". Null if the reference does not exist'}
    Repository: {type: object, properties: {name: {type: string}, warning: {type: string}, partition: {type: integer}, object_format: {$ref: '#/components/schemas/ObjectFormat'}}}
    RepositoryDetails:
      type: object
      properties:
        name: {type: string}
        partition: {type: integer}
        object_format: {$ref: '#/components/schemas/ObjectFormat'}
        head: {$ref: '#/components/schemas/RefValue'}
        ref_version: {type: integer}
        applied: {type: integer}
        description: {type: string, description: 'The variable gitweb.description, or empty'}
        may_configure: {type: boolean, description: Whether the caller may change the configuration}
        forked_from: {type: string}
        is_mirror: {$ref: '#/components/schemas/IsMirror'}
        mirror_count: {type: integer, description: Only for a caller who may list the mirrors}
        former_names: {type: array, items: {type: string}}
        storage: {$ref: '#/components/schemas/Storage'}
        refs:
          type: array
          items:
            type: object
            properties: {ref: {type: string}, id: {$ref: '#/components/schemas/RefValue'}, actor: {type: string}, time_unix_micros: {type: integer}}
    Storage:
      type: object
      properties:
        bytes: {type: integer}
        files: {type: integer}
        packs: {type: integer}
        objects: {type: integer}
        last_joined_unix_micros: {type: integer, nullable: true}
        upkeep: {type: string, enum: [none, when_idle, soon]}
        packs_to_join: {type: integer}
        loose_objects: {type: integer}
        objects_not_indexed: {type: integer}
        lfs_files: {type: integer}
        lfs_bytes: {type: integer}
        shared_bytes: {type: integer, description: The part of the packs and LFS files that other repositories on the node have too. Only for server administrators.}
    Event:
      type: object
      properties:
        lsn: {type: integer}
        transaction: {$ref: '#/components/schemas/TransactionId'}
        actor: {type: string}
        time_unix_micros: {type: integer}
        ref: {type: string}
        old: {$ref: '#/components/schemas/RefValue'}
        new: {$ref: '#/components/schemas/RefValue'}
        push_options: {type: array, items: {type: string}}
        forced: {type: boolean, nullable: true, description: Null if the commits that would show it are gone or unreadable}
    Outcome:
      type: object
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
      properties:
        lsn: {type: integer}
        transaction: {$ref: '#/components/schemas/TransactionId'}
        actor: {type: string}
        time_unix_micros: {type: integer}
        head: {type: object, properties: {old: {$ref: '#/components/schemas/RefValue'}, new: {$ref: '#/components/schemas/RefValue'}}}
        refs:
          type: array
          items: {type: object, properties: {ref: {type: string}, old: {$ref: '#/components/schemas/RefValue'}, new: {$ref: '#/components/schemas/RefValue'}}}
        config:
          type: array
          items: {type: object, properties: {name: {type: string}, old: {type: array, items: {type: string}}, new: {type: array, items: {type: string}}}}
        lfs_files: {type: array, items: {type: object, properties: {old: {type: object, nullable: true}, new: {type: object, nullable: true}}}}
        lfs_locks: {type: array, items: {type: object, properties: {old: {type: object, nullable: true}, new: {type: object, nullable: true}}}}
    LfsFilePage:
      type: object
      properties:
        files:
          type: array
          items:
            type: object
            properties: {oid: {type: string}, size: {type: integer}, added_unix_micros: {type: integer, nullable: true}, path: {type: string, nullable: true}}
        next_cursor: {type: string}
    LfsLock:
      type: object
      properties:
        id: {type: string}
        path: {type: string}
        locked_at: {type: string, format: date-time}
        owner: {type: object, properties: {name: {type: string}}}
    OneLfsLock:
      type: object
      properties: {lock: {$ref: '#/components/schemas/LfsLock'}, message: {type: string}}
    LfsLockPage:
      type: object
      properties: {locks: {type: array, items: {$ref: '#/components/schemas/LfsLock'}}, next_cursor: {type: string}}
    VerifiedLfsLocks:
      type: object
      properties:
        ours: {type: array, items: {$ref: '#/components/schemas/LfsLock'}}
        theirs: {type: array, items: {$ref: '#/components/schemas/LfsLock'}}
        next_cursor: {type: string}
    RepackResult:
      type: object
      properties:
        packs_joined: {type: integer}
        objects: {type: integer}
        loose_objects_packed: {type: integer}
        objects_removed: {type: integer}
        lfs_files_removed: {type: integer}
        lfs_bytes_removed: {type: integer}
        prune_error: {type: string, nullable: true, description: Why pruning has failed. The packs are joined all the same.}
        waits_for_archive: {type: boolean}
        waits_for_version: {type: boolean, description: Nothing is removed by age before cluster version 7.}
        clock_doubt: {type: string, nullable: true, description: Always null.}
    CheckResult:
      type: object
      properties:
        packs: {type: integer}
        objects: {type: integer}
        damages: {type: integer}
        incomplete: {type: string}
        replacing: {type: boolean}
        list:
          type: array
          items:
            type: object
            properties: {kind: {type: string, enum: [pack, reference, object, lfs_file]}, name: {type: string}, reason: {type: string}, node: {type: integer}}
        mended:
          type: array
          items: {type: object, properties: {kind: {type: string}, name: {type: string}, reason: {type: string}, node: {type: integer}}}
        lfs:
          type: object
          properties:
            files: {type: integer}
            missing: {type: integer}
            missing_list: {type: array, items: {type: object, properties: {oid: {type: string}, path: {type: string}}}}
        replicas:
          type: array
          items: {type: object, properties: {node: {type: integer}, damages: {type: integer}, replaced: {type: boolean}, not_checked: {type: string}}}
    ObjectIds:
      type: object
      required: [objects]
      properties:
        objects: {type: array, items: {type: string}, description: Full ids of objects or LFS files}
    PurgeResult:
      type: object
      properties:
        objects: {type: integer}
        lfs_files: {type: integer}
        missed_nodes: {type: array, items: {type: integer}}
        remembered: {type: boolean, description: Whether the cluster version allows purge lists}
        forks: {type: array, items: {type: string}, description: The members of the family that the caller may read}
        hidden_forks: {type: integer}
        set_aside: {type: array, items: {type: object, properties: {node: {type: integer}, path: {type: string}, unchosen: {type: boolean}}}}
        other_set_aside: {type: integer}
        archive: {type: object, properties: {purged_on_restore: {type: boolean}, expires_unix: {type: integer, nullable: true}, keeps_versions: {type: boolean, nullable: true}}}
        reached:
          type: array
          items: {type: object, properties: {object: {type: string}, references: {type: array, items: {type: string}}}}
          description: 'If present, nothing was removed'
    RestoreResult:
      type: object
      properties:
        changes: {type: integer}
        lsn: {type: integer}
        unix_micros: {type: integer}
        warnings: {type: array, items: {type: string}}
        incomplete: {type: string}
        first_omitted:
          type: object
          description: The first change after the moment, if the archive has one
          properties: {lsn: {type: integer}, unix_micros: {type: integer}, actor: {type: string}, summary: {type: string}}
    IsMirror: {type: boolean, description: Present if a pull mirror fills the repository}
    Next: {type: string, nullable: true, description: The cursor of the next page. Null on the last one}
    Page:
      type: object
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
        url: {type: string, nullable: true, description: 'Of a submodule, as written. It may have any scheme'}
        lfs: {type: object, description: Of an LFS pointer, properties: {oid: {type: string}, size: {type: integer}}}
    FileText:
      type: object
      properties:
        repository: {type: string}
        head: {type: string, nullable: true}
        is_mirror: {$ref: '#/components/schemas/IsMirror'}
        commit: {type: string}
        text: {type: string, nullable: true, description: Plain text. Escape it before you show it as HTML}
        encoding: {type: string, nullable: true, description: 'In lower case, such as utf-8, utf-8-bom, utf-16le or shift_jis'}
        encoding_guessed: {type: boolean}
        cut: {type: boolean}
    Document:
      type: object
      properties:
        path: {type: string, nullable: true, description: The file that is shown}
        path_escaped: {type: string, nullable: true}
        html: {type: string, nullable: true, description: 'Safe as the content of a div: nothing in it runs or loads. See docs/reference/browsing.md'}
        problem: {type: string, nullable: true, description: Why Markdown has text in place of html}
    FoundFiles:
      type: object
      properties:
        skipped: {type: integer, description: Files that were too large to search}
        files:
          type: array
          items:
            type: object
            properties:
              path: {type: string}
              path_escaped: {type: string}
              type: {type: string, enum: [file, folder, link, submodule]}
              line_count: {type: integer, description: Of all lines that match}
              lines:
                type: array
                items: {type: object, properties: {number: {type: integer}, before: {type: string}, match: {type: string}, after: {type: string}, cut: {type: boolean}}}
    Person:
      type: object
      nullable: true
      properties: {name: {type: string}, email: {type: string}, time_unix: {type: integer, nullable: true}, timezone: {type: string}}
    Commit:
      type: object
      properties:
        id: {type: string}
        tree: {type: string}
        parents: {type: array, items: {type: string}}
        author: {$ref: '#/components/schemas/Person'}
        committer: {$ref: '#/components/schemas/Person'}
        subject: {type: string}
        message: {type: string}
        message_cut: {type: boolean}
        path: {type: string, description: With follow. The name of the file in this commit}
        path_escaped: {type: string}
        refs: {type: array, description: With refs. The first 10, items: {type: object, properties: {ref: {type: string}, ref_escaped: {type: string}}}}
        ref_count: {type: integer}
    CommitsById: {type: object, description: Without message and message_cut, additionalProperties: {$ref: '#/components/schemas/Commit'}}
    FileVersion: {type: object, nullable: true, properties: {path: {type: string}, path_escaped: {type: string}, mode: {type: string}, id: {type: string}, encoding: {type: string, description: If the patch needed another one than UTF-8}, encoding_guessed: {type: boolean}}}
    FileChange:
      type: object
      properties:
        change: {type: string, enum: [added, deleted, modified, renamed, type_changed]}
        old: {$ref: '#/components/schemas/FileVersion'}
        new: {$ref: '#/components/schemas/FileVersion'}
        binary: {type: boolean}
        too_large: {type: boolean}
        added: {type: integer}
        removed: {type: integer}
        patch: {type: string, nullable: true, description: Null with binary or too_large}
        windows_1252_lines: {type: array, description: 'The lines of the patch that were converted from any encoding except UTF-16, counted from 0', items: {type: integer}}
    IgnoredRevisions:
      type: object
      nullable: true
      properties:
        commit: {type: string, description: The commit that has the list}
        path: {type: string}
        count: {type: integer}
        bad_lines: {type: array, description: The first 10 lines that are neither an id nor a comment, items: {type: integer}}
    BlameRun:
      type: object
      properties:
        commit: {type: string}
        first_line: {type: integer}
        lines: {type: array, items: {type: string}}
        path: {type: string, description: The name of the file in this commit}
        path_escaped: {type: string}
        original_line: {type: integer, description: The number of the first line in this commit}
        previous: {type: object, nullable: true, description: The file in the parent, properties: {commit: {type: string}, path: {type: string}, path_escaped: {type: string}}}
    IdOrNull: {type: string, nullable: true, description: An object id. Null stands for no reference or file}
    NewPerson:
      type: object
      required: [name, email]
      properties: {name: {type: string}, email: {type: string}, time_unix: {type: integer}, timezone: {type: string, default: '+0000'}}
    BranchWrite:
      description: Needs branch, or the percent-encoded branch_escaped
      type: object
      properties:
        branch: {type: string}
        branch_escaped: {type: string}
        old: {$ref: '#/components/schemas/IdOrNull'}
        message: {type: string}
        author: {$ref: '#/components/schemas/NewPerson'}
        committer: {$ref: '#/components/schemas/NewPerson'}
    FileAction:
      description: Needs path or path_escaped
      type: object
      properties:
        action: {type: string, enum: [write, create, update, move, delete, chmod], default: write}
        path: {type: string}
        path_escaped: {type: string}
        from: {type: string}
        from_escaped: {type: string}
        content: {type: string}
        content_base64: {type: string, format: byte}
        executable: {type: boolean}
        keep_folder: {type: boolean, description: 'Refuse a folder at `path`. Default: true for write, create and move'}
        old_blob: {$ref: '#/components/schemas/IdOrNull'}
    NewCommit:
      allOf:
        - {$ref: '#/components/schemas/BranchWrite'}
        - type: object
          required: [message, files]
          properties:
            start: {type: string}
            start_escaped: {type: string}
            apply_attributes: {type: boolean, default: true}
            files: {type: array, minItems: 1, maxItems: 1000, items: {$ref: '#/components/schemas/FileAction'}}
    NewMerge:
      description: Needs source or source_escaped
      allOf:
        - {$ref: '#/components/schemas/BranchWrite'}
        - type: object
          properties: {source: {type: string}, source_escaped: {type: string}, fast_forward: {type: string, enum: [never, allow, only], default: never}}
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
    Written: {type: object, properties: {transaction: {$ref: '#/components/schemas/TransactionId'}, lsn: {type: integer}, messages: {type: string}}}
    BranchWritten:
      allOf:
        - {$ref: '#/components/schemas/Written'}
        - {type: object, properties: {commit: {type: string}, old: {$ref: '#/components/schemas/IdOrNull'}, ref: {type: string}, ref_escaped: {type: string}}}
    Level: {type: string, enum: [read, write, admin]}
    Scope: {type: string, description: 'A repository, a prefix that ends with a slash, or *'}
    NodesNotTold: {type: array, items: {type: integer}, description: The nodes that could not be reached}
    User:
      type: object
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
      properties:
        name: {type: string}
        level: {$ref: '#/components/schemas/Level'}
        scope: {$ref: '#/components/schemas/Scope'}
        created_unix: {type: integer}
        expires_unix: {type: integer, nullable: true}
        last_used_unix: {type: integer, nullable: true}
        suspended: {type: boolean}
    Grant:
      type: object
      required: [subject, level, scope]
      properties: {subject: {type: string}, level: {type: string, enum: [none, read, write, admin]}, scope: {$ref: '#/components/schemas/Scope'}}
    OnRefusal: {type: string, enum: [retry, skip]}
    HookEvent: {type: string, enum: [pre-receive, update, post-receive]}
    Webhook:
      description: The members from delivered on appear only with the parameter repository
      type: object
      properties:
        name: {type: string}
        url: {type: string, description: Without its user and password}
        scope: {$ref: '#/components/schemas/Scope'}
        signed: {type: boolean}
        has_authorization: {type: boolean}
        warning: {type: string, description: Only in the answer to a change}
        on_refusal: {$ref: '#/components/schemas/OnRefusal'}
        created_unix: {type: integer}
        owner: {type: string, nullable: true}
        deleted_owner: {type: string, nullable: true, description: 'If it is set, the webhook is paused until a change adopts it'}
        delivered: {type: integer}
        waiting: {type: integer}
        attempts: {type: integer}
        next_unix: {type: integer, nullable: true}
        reason: {type: string, nullable: true}
        refused: {type: integer}
        last_refused: {type: object, nullable: true, properties: {lsn: {type: integer}, reason: {type: string}}}
    Variables:
      type: array
      items:
        type: object
        properties:
          name: {type: string}
          values: {type: array, items: {type: string}}
          unknown: {type: array, items: {type: string}}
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
            properties: {name: {type: string}, values: {type: array, items: {type: string}}, expected: {type: array, items: {type: string}}}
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
        lfs: {type: boolean, default: true, description: False leaves LFS files out.}
    Mirror:
      allOf:
        - {$ref: '#/components/schemas/MirrorDefinition'}
        - type: object
          properties:
            repository: {type: string}
            public_key: {type: string, nullable: true}
            added_by: {type: string, nullable: true}
            deleted_owner: {type: string, nullable: true, description: A push mirror of a deleted user is paused until a change adopts it}
            state: {type: string, enum: [ok, unchecked, late, partial, failing, stopped, paused]}
            running: {type: boolean}
            reason: {type: string, nullable: true}
            last_success_unix: {type: integer, nullable: true}
            success_age_seconds: {type: integer}
            next_unix: {type: integer, nullable: true}
            warning: {type: string}
            lacks_lfs_files: {type: boolean}
            refs_changed: {type: integer, description: Only after a sync.}
            lfs_files_copied: {type: integer, description: Only after a sync.}
    Quota:
      allOf:
        - {$ref: '#/components/schemas/QuotaLimits'}
        - type: object
          properties:
            scope: {type: string}
            used_bytes: {type: integer}
            used_repositories: {type: integer}
            unmeasured_repositories: {type: integer}
            largest_bytes: {type: integer}
            largest_repository: {type: string, nullable: true}
    Script:
      type: object
      properties:
        event: {$ref: '#/components/schemas/HookEvent'}
        scope: {$ref: '#/components/schemas/Scope'}
        bytes: {type: integer}
        on_refusal: {$ref: '#/components/schemas/OnRefusal'}
        created_unix: {type: integer}
    Cluster:
      type: object
      properties:
        id: {type: string}
        nodes: {type: array, items: {$ref: '#/components/schemas/Node'}}
        partitions: {type: array, items: {$ref: '#/components/schemas/Partition'}}
        next: {type: integer, nullable: true}
        advice: {type: array, items: {type: string}}
        replicas: {type: integer}
        version: {type: integer}
        version_rise: {$ref: '#/components/schemas/UpgradeFinalizer'}
        archive: {$ref: '#/components/schemas/ArchiveStatus'}
        health:
          type: object
          properties:
            healthy: {type: boolean}
            troubles: {type: array, items: {type: string}}
            tolerance: {type: string}
            stops: {type: string}
            nodes: {type: array, items: {type: object, properties: {id: {type: integer}, answers: {type: boolean}, troubles: {type: array, items: {type: string}}}}}
            partitions: {type: array, items: {type: object, properties: {id: {type: integer}, trouble: {type: string}}}}
        mirrors:
          type: object
          properties: {count: {type: integer}, success_age_seconds_max: {type: integer}, lacking_lfs_files: {type: integer}, not_ok: {type: array, items: {$ref: '#/components/schemas/Mirror'}}}
        transfers:
          type: array
          items: {type: object, properties: {partition: {type: integer}, from: {type: integer}, bytes_done: {type: integer}, bytes: {type: integer}}}
    Node:
      type: object
      properties:
        id: {type: integer}
        http: {type: string}
        peer: {type: string}
        zone: {type: string}
        release: {type: string, nullable: true}
        alive: {type: boolean}
        stopping: {type: boolean}
        leaving: {type: boolean}
        drained: {type: boolean}
        read_replica: {type: boolean}
        hold: {type: array, items: {type: string}}
        outside_leader_zones: {type: boolean}
        problems: {type: array, items: {type: string}}
        troubles: {type: array, items: {type: string}, description: Each makes `cluster health` fail}
        unanswered: {type: array, items: {type: string}}
        handicaps: {type: array, items: {type: object, properties: {kind: {type: string}, what: {type: string}}}}
        sync_micros: {type: integer, nullable: true}
        links:
          type: array
          items:
            type: object
            properties:
              node: {type: integer}
              round_trip_micros: {type: integer, nullable: true}
              losses: {type: integer}
              flapping: {type: boolean}
              ports: {type: array, items: {type: object, properties: {protocol: {type: string}, address: {type: string}, reachable: {type: boolean}}}}
        join: {type: boolean, nullable: true}
        spare_bytes: {type: integer, nullable: true}
        disk: {type: object, nullable: true, properties: {used_bytes: {type: integer}, free_bytes: {type: integer}}}
        fenced_partitions: {type: array, items: {type: integer}}
        damaged_partitions: {type: array, items: {type: integer}, nullable: true}
        kept_partitions: {type: array, items: {type: integer}, nullable: true}
        disputed_partitions: {type: array, items: {type: integer}, nullable: true}
        scrubbed_since_unix_micros: {type: integer, nullable: true}
        unreachable: {type: array, items: {type: integer}, nullable: true}
        events: {type: array, items: {type: object, properties: {time_unix_micros: {type: integer}, what: {type: string}}}}
    Partition:
      type: object
      properties:
        id: {type: integer}
        leader: {type: integer}
        voters: {type: array, items: {type: integer}}
        learners: {type: array, items: {type: integer}}
        applied: {type: integer}
        fenced: {type: boolean}
        repositories: {type: array, items: {type: string}}
        available: {type: boolean}
        majority: {type: integer}
        replicas_missing: {type: integer}
        count: {type: integer}
        sleeps: {type: boolean}
        replicas: {type: array, items: {$ref: '#/components/schemas/Replica'}}
        move: {type: object, nullable: true, properties: {from: {type: integer}, to: {type: integer}}}
    Replica:
      type: object
      properties:
        node: {type: integer}
        votes: {type: boolean}
        behind: {type: integer, nullable: true}
        copy: {type: object, properties: {from: {type: integer}, bytes_done: {type: integer}, bytes: {type: integer}}}
    UpgradeFinalizer:
      type: object
      nullable: true
      properties:
        to: {type: integer}
        time_unix_micros: {type: integer, nullable: true}
        waiting: {type: array, items: {type: string}}
        held_back_by: {type: array, items: {type: object, properties: {node: {type: integer}, reason: {type: string}}}}
    ArchiveStatus:
      type: object
      properties:
        behind_seconds: {type: integer}
        unknown: {type: string, nullable: true}
        nodes_without: {type: array, items: {type: integer}}
        not_expired: {type: string, nullable: true}
        rehearsals:
          type: object
          properties:
            interval_seconds: {type: integer}
            oldest_seconds: {type: integer}
            pending: {type: integer}
            failing: {type: array, items: {type: object, properties: {what: {type: string}, reason: {type: string}}}}
            without_room: {type: array, items: {type: object, properties: {what: {type: string}, reason: {type: string}}}}
        failing: {type: array, items: {type: object, properties: {what: {type: string}, reason: {type: string}}}}
