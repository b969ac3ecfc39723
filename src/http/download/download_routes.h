// The routes that send files and archives (docs/using/downloads.md).
#pragma once

#include "http/api/browser.h"

namespace quorate::http {

// `file` and `archive` of the API.
Status SendFileContent(Browser& browser);
Status SendArchive(Browser& browser);

// The URLs of download_path.h. The arguments are its `revision` and `rest`.
Status SendRawFile(Browser& browser);
Status SendNamedArchive(Browser& browser);

}  // namespace quorate::http
