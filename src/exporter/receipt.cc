#include "exporter/receipt.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <string_view>
#include <system_error>
#include <vector>

#include "archive/format/words.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "git/object/lfs_pointer.h"

namespace quorate::exporter {
namespace {

constexpr const char* kReceiptFile = "/quorate-export";
constexpr std::string_view kReceiptTitle = "quorate export 1";
constexpr const char* kHistoryFile = "/quorate-export-history";
constexpr std::string_view kHistoryTitle = "quorate export history 1";

void ReadReceiptLine(std::string_view line, Receipt& receipt) {
  const std::vector<std::string_view> words = archive::WordsOf(line);
  const auto text = [&words](std::size_t at) {
    return archive::TextOfWord(at < words.size() ? words[at] : "-").value_or("");
  };
  const auto number = [&text](std::size_t at) {
    return ParseNumber<std::uint64_t>(text(at)).value_or(0);
  };
  Report& report = receipt.report;
  if (const std::string kind = text(0); kind == "source") {
    receipt.edition = {.lineage = text(1),
                       .position = {number(2), number(3), number(4), number(5)}};
    receipt.transaction = HexDecode(text(6)).value_or("");
  } else if (kind == "repository") {
    report = {.name = text(1), .references = number(2), .lfs_files = number(3), .bytes = number(4)};
    receipt.digest = text(5);
  } else if (kind == "catalog") {
    receipt.edition.catalog = {.source = text(1), .position = {number(2), number(3), number(4)}};
    receipt.edition.partition = PartitionId{number(5)};
    receipt.edition.is_nameless = number(6) != 0;
  } else if (kind == "tail") {
    report.tail.push_back({.lsn = number(1),
                           .name = text(2),
                           .before = text(3),
                           .after = text(4),
                           .kept_as = text(5)});
  } else {
    (kind == "error" ? report.errors : report.warnings).push_back(text(1));
  }
}

Status HashFolder(const std::string& root, const std::string& folder, env::FileSystem& files,
                  Sha256Hasher& hasher) {
  for (const std::string& file : QUORATE_TRY(files.List(root + folder))) {
    const std::string name = fmt::format("{}/{}", folder, file);
    std::error_code unknown;  // FileSize() reports it.
    if (std::filesystem::is_directory(std::filesystem::symlink_status(root + name, unknown))) {
      QUORATE_TRY(HashFolder(root, name, files, hasher));
    } else if (name != kReceiptFile) {
      const std::uint64_t size = QUORATE_TRY(files.FileSize(root + name));
      hasher.Update(fmt::format("{} {}\n", name, size));
      if (!name.starts_with("/objects/") && !name.starts_with("/lfs/")) {
        hasher.Update(QUORATE_TRY(files.ReadRange(root + name, 0, size)));
      }
    }
  }
  return Ok();
}

}  // namespace

Status WriteReceipt(const Receipt& receipt, const std::string& repository, env::FileSystem& files) {
  using archive::Word;
  const Report& report = receipt.report;
  std::string text =
      fmt::format("{}\nrepository {} {} {} {} {}\n", kReceiptTitle, Word(report.name),
                  report.references, report.lfs_files, report.bytes, receipt.digest);
  text +=
      fmt::format("source {} {} {}\n", Word(receipt.edition.lineage),
                  fmt::join(receipt.edition.position, " "), Word(HexEncode(receipt.transaction)));
  const Edition& edition = receipt.edition;
  text += fmt::format("catalog {} {} {} {:d}\n", Word(edition.catalog.source),
                      fmt::join(edition.catalog.position, " "), edition.partition.value,
                      edition.is_nameless);
  for (const TailMove& move : report.tail) {
    text += fmt::format("tail {} {} {} {} {}\n", move.lsn, Word(move.name), Word(move.before),
                        Word(move.after), Word(move.kept_as));
  }
  for (const std::string& warning : report.warnings) {
    text += fmt::format("warning {}\n", Word(warning));
  }
  for (const std::string& error : report.errors) {
    text += fmt::format("error {}\n", Word(error));
  }
  return files.WriteFile(repository + kReceiptFile, archive::Seal(text));
}

std::optional<Receipt> ReadReceipt(const std::string& repository, env::FileSystem& files) {
  const Result<std::string> bytes = files.ReadFile(repository + kReceiptFile);
  Result<std::string_view> text = bytes ? archive::Unseal(*bytes) : bytes.error();
  if (!text || TakeLine(*text) != kReceiptTitle) {
    return std::nullopt;
  }
  Receipt receipt;
  while (!text->empty()) {
    ReadReceiptLine(TakeLine(*text), receipt);
  }
  return receipt;
}

Status WriteHistory(const ExportedHistory& history, const std::string& repository,
                    env::FileSystem& files) {
  std::string text = fmt::format("{}\n", kHistoryTitle);
  for (const std::string& id : history.transactions) {
    text += fmt::format("push {}\n", archive::Word(HexEncode(id)));
  }
  for (const Sha256Digest& id : history.lfs_files) {
    text += fmt::format("lfs {}\n", id.ToHex());
  }
  return files.WriteFile(repository + kHistoryFile, archive::Seal(text));
}

std::optional<ExportedHistory> ReadHistory(const std::string& repository, env::FileSystem& files) {
  const Result<std::string> bytes = files.ReadFile(repository + kHistoryFile);
  Result<std::string_view> text = bytes ? archive::Unseal(*bytes) : bytes.error();
  if (!text || TakeLine(*text) != kHistoryTitle) {
    return std::nullopt;
  }
  ExportedHistory history;
  while (!text->empty()) {
    const std::string_view line = TakeLine(*text);
    const std::string_view id = line.substr(line.find(' ') + 1);
    if (line.starts_with("push ")) {
      history.transactions.insert(HexDecode(id).value_or(""));
    } else if (const std::optional<Sha256Digest> file = git::ParseLfsId(id)) {
      history.lfs_files.insert(*file);
    }
  }
  return history;
}

Result<std::string> DigestOfExport(const std::string& repository, env::FileSystem& files) {
  Sha256Hasher hasher;
  QUORATE_TRY(HashFolder(repository, "", files, hasher));
  return hasher.Finish().ToHex();
}

}  // namespace quorate::exporter
