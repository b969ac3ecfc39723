#include "query/browse/license.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "query/files/blob.h"
#include "query/files/tree.h"

namespace quorate::query {
namespace {

// The first that fits counts. Licences mention each other, so the phrases are titles with their dates where possible.
constexpr std::array kLicenses = {
    License{"MPL-2.0", "Mozilla Public License 2.0", "https://opensource.org/licenses/MPL-2.0", "",
            "mozilla public license version 2 0"},
    License{"EPL-2.0", "Eclipse Public License 2.0", "https://www.eclipse.org/legal/epl-2.0", "",
            "eclipse public license v 2 0"},
    License{"EPL-1.0", "Eclipse Public License 1.0", "http://www.eclipse.org/legal/epl-v10.html",
            "", "eclipse public license v 1 0"},
    License{"EUPL-1.2", "European Union Public License 1.2",
            "https://joinup.ec.europa.eu/page/eupl-text-11-12", "",
            "european union public licence v 1 2"},
    License{"AGPL-3.0", "GNU Affero General Public License v3.0",
            "https://www.gnu.org/licenses/agpl.txt", "GNU AGPLv3",
            "gnu affero general public license version 3 19 november 2007"},
    License{"LGPL-3.0", "GNU Lesser General Public License v3.0 only",
            "https://www.gnu.org/licenses/lgpl-3.0-standalone.html", "GNU LGPLv3",
            "gnu lesser general public license version 3 29 june 2007"},
    License{"LGPL-2.1", "GNU Lesser General Public License v2.1 only",
            "https://www.gnu.org/licenses/old-licenses/lgpl-2.1-standalone.html", "GNU LGPLv2.1",
            "gnu lesser general public license version 2 1 february 1999"},
    License{"GPL-3.0", "GNU General Public License v3.0 only",
            "https://www.gnu.org/licenses/gpl-3.0-standalone.html", "GNU GPLv3",
            "gnu general public license version 3 29 june 2007"},
    License{"GPL-2.0", "GNU General Public License v2.0 only",
            "https://www.gnu.org/licenses/old-licenses/gpl-2.0-standalone.html", "GNU GPLv2",
            "gnu general public license version 2 june 1991"},
    License{"Apache-2.0", "Apache License 2.0", "https://www.apache.org/licenses/LICENSE-2.0", "",
            "apache license version 2 0"},
    License{"BSL-1.0", "Boost Software License 1.0", "http://www.boost.org/LICENSE_1_0.txt", "",
            "boost software license version 1 0"},
    License{"CC0-1.0", "Creative Commons Zero v1.0 Universal",
            "https://creativecommons.org/publicdomain/zero/1.0/legalcode", "", "cc0 1 0 universal"},
    License{"Unlicense", "The Unlicense", "https://unlicense.org/", "",
            "free and unencumbered software released into the public domain"},
    License{"MIT", "MIT License", "https://opensource.org/licenses/MIT", "",
            "permission is hereby granted free of charge|shall be included in all copies or "
            "substantial portions"},
    License{"ISC", "ISC License", "https://opensource.org/licenses/ISC", "",
            "for any purpose with or without fee is hereby granted provided that"},
    License{"BSD-3-Clause", "BSD 3-Clause \"New\" or \"Revised\" License",
            "https://opensource.org/licenses/BSD-3-Clause", "",
            "redistribution and use in source and binary forms|to endorse or promote products"},
    License{"BSD-2-Clause", "BSD 2-Clause \"Simplified\" License",
            "https://opensource.org/licenses/BSD-2-Clause", "",
            "redistribution and use in source and binary forms|in binary form must reproduce"},
    License{"Zlib", "zlib License", "https://opensource.org/licenses/Zlib", "",
            "the origin of this software must not be misrepresented"},
};

// Words in lower case, with one space between them.
std::string WordsOf(std::string_view text) {
  std::string words;
  for (const char c : text) {
    if (const auto byte = static_cast<unsigned char>(c); absl::ascii_isalnum(byte)) {
      words += absl::ascii_tolower(byte);
    } else if (c != '\0' && !words.empty() &&
               words.back() != ' ') {  // NUL is half a letter of UTF-16.
      words += ' ';
    }
  }
  return words;
}

// 2 for "LICENSE.txt", 1 for "LICENSE-MIT", 0 for other files.
int RankOf(std::string_view name) {
  const std::string words = WordsOf(name);
  int rank = 0;
  std::size_t others = 0;
  for (std::string_view rest = words; !rest.empty();) {
    const std::string_view word = TakeLine(rest, ' ');
    const auto is_any = [word](std::initializer_list<std::string_view> known) {
      return std::ranges::count(known, word) > 0;
    };
    if (is_any({"license", "licence", "unlicense", "copying", "copyright"})) {
      rank = word == "copyright" ? 1 : 2;
    } else if (rest.empty() && is_any({"c", "cc", "go", "h", "java", "js", "json", "py", "rb", "rs",
                                       "sh", "toml", "ts", "yaml", "yml"})) {
      return 0;
    } else {
      others += is_any({"md", "txt", "html", "rst"}) ? 0 : 1;
    }
  }
  return others > 0 ? std::min(rank, 1) : rank;
}

const License* Recognize(std::string_view text) {
  const std::string words = WordsOf(text);
  const auto* const found = std::ranges::find_if(kLicenses, [&words](const License& license) {
    bool fits = true;
    for (std::string_view rest = license.phrases; fits && !rest.empty();) {
      fits = words.contains(TakeLine(rest, '|'));
    }
    return fits;
  });
  return found == kLicenses.end() ? nullptr : found;
}

}  // namespace

Result<std::optional<FoundLicense>> FindLicense(Repo& repo, const ObjectId& tree) {
  constexpr std::uint64_t kBytesRead = 8 << 10;
  constexpr std::size_t kFilesMax = 10;
  std::vector<Entry> files = QUORATE_TRY(ListFolder(repo, tree, ""));
  std::erase_if(files,
                [](const Entry& entry) { return !entry.is_blob() || RankOf(entry.path) == 0; });
  std::ranges::stable_sort(files, std::greater(),
                           [](const Entry& entry) { return RankOf(entry.path); });
  files.resize(std::min(files.size(), kFilesMax));
  for (const Entry& file : files) {
    if (const License* const license =
            Recognize(QUORATE_TRY(ReadBlobStart(repo, file.id, kBytesRead)))) {
      return std::optional(FoundLicense{file.path, license});
    }
  }
  return files.empty() ? std::nullopt : std::optional(FoundLicense{files.front().path, nullptr});
}

}  // namespace quorate::query
