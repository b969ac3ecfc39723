// The routes that send files and archives.
#pragma once

#include "http/api/browser.h"

namespace quorate::http {

Status SendFileContent(Browser& browser);
Status SendArchive(Browser& browser);

}  // namespace quorate::http
