#include "http/download/download_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "http/api/named_entry.h"
#include "http/download/download.h"
#include "query/blob.h"
#include "query/git_tools.h"

namespace quorate::http {

Status SendFileContent(Browser& browser) {
  constexpr std::uint64_t kAll = std::numeric_limits<std::uint64_t>::max();
  const std::uint64_t limit = QUORATE_TRY(browser.request().QueryNumber("bytes", kAll, 0, kAll));
  const git::ObjectId commit = QUORATE_TRY(browser.Start()).commit;
  const query::Entry file = QUORATE_TRY(FileAt(browser, commit));
  const std::uint64_t size = QUORATE_TRY(browser.repo().ReadInfo(file.id)).size;
  Download download(browser);
  download.Begin(file.name(),
                 {{"Quorate-Commit", commit.ToHex()},
                  {"Quorate-Blob", file.id.ToHex()},
                  {"Quorate-Size", std::to_string(size)}},
                 std::min(size, limit));
  if (size == 0 || limit == 0) {
    return download.Write("");
  }
  return query::StreamBlob(browser.repo(), file.id, size, std::min(size, limit),
                           [&download](std::string_view bytes) { return download.Write(bytes); });
}

Status SendArchive(Browser& browser) {
  // In the order of ArchiveOptions::Format.
  static constexpr std::array<std::string_view, 4> kFormats = {"tar", "tar.gz", "tar.bz2", "zip"};
  const std::string format = QUORATE_TRY(browser.Parameter("format", "tar.gz"));
  const auto* const known = std::ranges::find(kFormats, format);
  if (known == kFormats.end()) {
    return Error(Code::kInvalidArgument, "format must be tar, tar.gz, tar.bz2 or zip");
  }
  const git::ObjectId commit = QUORATE_TRY(browser.Start()).commit;
  const std::string path = QUORATE_TRY(EntryAt(browser, commit)).path;
  const std::string& repository = browser.request().name;
  const std::string name =
      fmt::format("{}-{:.10}", repository.substr(repository.rfind('/') + 1), commit.ToHex());
  query::ArchiveOptions options{
      .format = static_cast<query::ArchiveOptions::Format>(known - kFormats.begin()),
      .prefix = name + "/"};
  if (!path.empty()) {
    options.pathspecs = {":(literal)" + path};
  }
  Download download(browser);
  download.Begin(name + "." + format, {{"Quorate-Commit", commit.ToHex()}}, std::nullopt);
  return query::WriteArchive(browser.repo(), commit, options,
                             [&download](std::string_view bytes) { return download.Write(bytes); });
}

}  // namespace quorate::http
