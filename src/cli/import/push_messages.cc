#include "cli/import/push_messages.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/common/git_process.h"
#include "git/complaints.h"
#include "git/config/import_marks.h"
#include "git/object/object_id.h"
#include "git/object/source_faults.h"
#include "git/protocol/pkt_line.h"

namespace quorate::cli {
namespace {

// Of side band 1 to 3.
using SideBands = std::array<std::string, 3>;

std::vector<std::string_view> PayloadsOf(std::string_view stream) {
  std::vector<std::string_view> payloads;
  for (auto packet = git::TakePacket(stream); packet && packet->has_value();
       packet = git::TakePacket(stream)) {
    if (!(*packet)->payload.empty()) {
      payloads.push_back((*packet)->payload);
    }
  }
  return payloads;
}

SideBands SplitSideBands(std::string_view answer) {
  SideBands bands;
  for (const std::string_view payload : PayloadsOf(answer)) {
    const auto band = static_cast<std::size_t>(static_cast<unsigned char>(payload.front()));
    if (band >= 1 && band <= bands.size()) {
      bands.at(band - 1) += payload.substr(1);
    }
  }
  return bands;
}

// " (what rules and scripts have printed)", or nothing.
std::string SaidByServer(std::string_view messages) {
  constexpr std::size_t kSaidBytesMax = 300;
  std::string said;
  for (const std::string_view line : Pieces(messages)) {
    if (!line.starts_with("warning: ") && !git::kImportRetryHint.starts_with(line)) {
      said += fmt::format("{}{}", said.empty() ? "" : "; ", line);
    }
  }
  return said.empty() ? "" : fmt::format(" ({})", said.substr(0, kSaidBytesMax));
}

Error RefusalOfPack(std::string_view reason) {
  const bool is_too_large = git::Complains(reason, git::Complaint::kPackTooLarge);
  std::string message = fmt::format("the server refuses the objects: {}", reason);
  for (const std::string_view flaw : git::AdmissibleFlawsIn(reason)) {
    message += fmt::format("; --fsck {}=warn admits that", flaw);
  }
  return {is_too_large ? Code::kResourceExhausted : Code::kInvalidArgument, std::move(message)};
}

}  // namespace

std::string RenderImportCommands(std::span<const RefMove> moves, std::string_view format,
                                 const std::vector<std::string>& fsck) {
  const std::string zero =
      git::ObjectId::Zero(git::ParseFormatName(format).value_or(git::ObjectFormat::kSha1)).ToHex();
  std::string text;
  for (const RefMove& move : moves) {
    std::string line = fmt::format("{} {} {}", move.old_id.empty() ? zero : move.old_id,
                                   move.new_id.empty() ? zero : move.new_id, move.name);
    if (text.empty()) {
      line += fmt::format("{} report-status side-band-64k quiet push-options object-format={}",
                          '\0', format);
    }
    git::AppendPacket(text, line);
  }
  git::AppendFlush(text);
  git::AppendPacket(text, git::kImportOption);
  for (const std::string& change : fsck) {
    git::AppendPacket(text, std::string(git::kImportFsckOption) + change);
  }
  git::AppendFlush(text);
  return text;
}

Result<std::map<std::string, std::string>> ParseImportAnswer(std::string_view answer,
                                                             std::span<const RefMove> moves) {
  constexpr std::string_view kUnpack = "unpack ";
  constexpr std::string_view kRefused = "ng ";
  const auto [report, messages, failure] = SplitSideBands(answer);
  const std::vector<std::string_view> lines = PayloadsOf(report);
  if (lines.empty() || !lines.front().starts_with(kUnpack)) {
    return Error(Code::kUnavailable, failure.empty() ? "the answer to a push is incomplete"
                                                     : std::string(git::WithoutNewline(failure)));
  }
  const std::string_view unpacked = git::WithoutNewline(lines.front()).substr(kUnpack.size());
  const std::string said = SaidByServer(messages);
  std::map<std::string, std::string> refusals;
  for (const std::string_view whole : lines) {
    if (const std::string_view line = git::WithoutNewline(whole); line.starts_with(kRefused)) {
      const std::size_t end = std::min(line.find(' ', kRefused.size()), line.size() - 1);
      refusals.emplace(line.substr(kRefused.size(), end - kRefused.size()),
                       std::string(line.substr(end + 1)) + said);
    }
  }
  if (messages.contains(git::kImportRetryHint)) {
    return Error(Code::kUnavailable, unpacked != "ok" || refusals.empty()
                                         ? std::string(unpacked)
                                         : refusals.begin()->second);
  }
  if (unpacked != "ok") {
    return RefusalOfPack(unpacked);
  }
  if (lines.size() != moves.size() + 1 && refusals.empty()) {
    return Error(Code::kUnavailable, "the answer to a push is incomplete");
  }
  return refusals;
}

}  // namespace quorate::cli
