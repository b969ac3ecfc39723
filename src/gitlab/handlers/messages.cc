#include "gitlab/handlers/messages.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/to_utf8.h"
#include "base/utf8.h"
#include "query/history/revision.h"
#include "query/history/trailers.h"

namespace quorate::gitlab {
namespace {

bool IsPseudoRevision(std::string_view revision) {
  return revision == "--all" || revision == "--not" || revision == "--branches" ||
         revision == "--tags" || revision == "--alternate-refs" ||
         revision.starts_with("--branches=") || revision.starts_with("--tags=") ||
         revision.starts_with("--glob=");
}

void AddTrailers(const query::CommitText& commit, gitaly::GitCommit& out) {
  constexpr int kTrailersMax = 64;
  constexpr std::size_t kKeyBytesMax = 128;
  constexpr std::size_t kValueBytesMax = 512;
  for (const std::string& line : query::FindTrailerLines(ToUtf8(commit.message, commit.encoding))) {
    const std::size_t colon = line.find(':');
    if (colon == 0 || colon == std::string::npos) {
      continue;
    }
    std::string value = line.substr(colon + 1);
    absl::StripAsciiWhitespace(&value);
    if (colon > kKeyBytesMax || value.size() > kValueBytesMax ||
        out.trailers_size() == kTrailersMax) {
      break;
    }
    gitaly::CommitTrailer& trailer = *out.add_trailers();
    trailer.set_key(line.substr(0, colon));
    trailer.set_value(std::move(value));
  }
}

}  // namespace

Status CheckRevision(std::string_view revision, RevisionForms allowed) {
  if (allowed.pseudo && IsPseudoRevision(revision)) {
    return Ok();
  }
  const std::string_view name = allowed.path ? revision.substr(0, revision.find(':')) : revision;
  if (name.empty() && !allowed.empty) {
    return Invalid("empty revision");
  }
  if (revision.starts_with('-') || revision.contains('\0') ||
      name.find_first_of(" \t\n\r:\\") != std::string_view::npos) {
    return Invalid(fmt::format(
        "invalid revision '{}': it begins with a dash, or has a blank, a colon, a backslash or NUL",
        Printable(revision)));
  }
  return Ok();
}

Status CheckRevisions(const google::protobuf::RepeatedPtrField<std::string>& revisions,
                      RevisionForms allowed) {
  for (const std::string& revision : revisions) {
    QUORATE_TRY(CheckRevision(revision, allowed));
  }
  return revisions.empty() ? Invalid("missing revisions") : Ok();
}

Status CheckSet(std::string_view value, std::string_view field) {
  return value.empty() ? Invalid(fmt::format("empty {}", field)) : Ok();
}

Result<ObjectId> ParseId(git::ObjectFormat format, std::string_view hex) {
  const std::optional<ObjectId> id = ObjectId::FromHex(format, hex);
  if (!id || hex.find_first_of("ABCDEF") != std::string_view::npos) {
    return Invalid(
        fmt::format("invalid object ID '{}': expected {} hexadecimal digits in lower case",
                    Printable(hex), git::HexSize(format)));
  }
  return *id;
}

Status CheckSearch(std::string_view query, std::string_view revision) {
  QUORATE_TRY(CheckSet(query, "query"));
  return revision.starts_with('-') ? Invalid("invalid ref argument") : CheckSet(revision, "ref");
}

Status CheckSides(std::string_view left, std::string_view right) {
  QUORATE_TRY(CheckSet(left, "left revision"));
  return CheckSet(right, "right revision");
}

Result<std::optional<query::Entry>> EntryAt(query::Repo& repo, std::string_view revision,
                                            std::string_view path) {
  const std::optional<ObjectId> tree =
      QUORATE_TRY(query::ResolveAs(repo, revision, ObjectType::kTree));
  return tree && !path.empty() && query::CleanPath(path) == path
             ? query::FindEntry(repo, *tree, path)
             : std::optional<query::Entry>();
}

Result<query::ChangeList> ChangesBetween(query::Repo& repo, std::string_view left,
                                         std::string_view right,
                                         const query::ChangeOptions& options) {
  QUORATE_TRY(CheckSides(left, right));
  const auto find = [&]() -> Result<query::ChangeList> {
    const ObjectId before = QUORATE_TRY(query::Require(repo, left, ObjectType::kTree));
    const ObjectId after = QUORATE_TRY(query::Require(repo, right, ObjectType::kTree));
    return query::FindChanges(repo, before, after, options);
  };
  return Blamed(find(), StatusCode::kFailedPrecondition);
}

Result<query::RefOrder> OrderOf(std::span<const query::RefOrder::Key> keys, int key,
                                gitaly::SortDirection direction) {
  if (key < 0 || key >= std::ssize(keys) || !gitaly::SortDirection_IsValid(direction)) {
    return Invalid("unsupported sorting key or direction");
  }
  return query::RefOrder{keys[static_cast<std::size_t>(key)], direction == gitaly::DESCENDING};
}

Result<bool> ListPage(query::Repo& repo, const query::RefQuery& query, int limit,
                      const query::Visit<query::Ref>& visit) {
  const Error unknown = Invalid("invalid page token: could not find page token");
  if (limit == 0) {
    return query.after.empty() ? Result<bool>(false) : unknown;
  }
  std::int64_t count = 0;
  const Status listed = query::UntilEnough(query::ListRefs(repo, query, [&](const query::Ref& ref) {
    return count++ == limit ? query::Enough() : visit(ref);
  }));
  if (!listed) {
    return count == 0 && query::IsUnknownRevision(listed.error()) ? unknown : listed.error();
  }
  return limit > 0 && count > limit;
}

std::vector<std::string> ListOf(const google::protobuf::RepeatedPtrField<std::string>& texts) {
  return {texts.begin(), texts.end()};
}

std::string AsUtf8(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::string_view from = bytes;
    const bool is_letter = TakeCodePoint(bytes).has_value();
    text += is_letter ? from.substr(0, from.size() - bytes.size()) : "\xef\xbf\xbd";
    bytes.remove_prefix(is_letter ? 0 : 1);
  }
  return text;
}

std::string EncodePageToken(const std::map<std::string, std::string>& members) {
  nlohmann::json json;
  for (const auto& [name, value] : members) {
    json[name] = AsUtf8(value);
  }
  return Base64Encode(absl::StrReplaceAll(json.dump(), {{"<", "\\u003c"},
                                                        {">", "\\u003e"},
                                                        {"&", "\\u0026"},
                                                        {"\xe2\x80\xa8", "\\u2028"},
                                                        {"\xe2\x80\xa9", "\\u2029"}}));
}

std::optional<std::map<std::string, std::string>> DecodePageToken(std::string_view token) {
  constexpr std::size_t kBytesMax = 64 << 10;
  const nlohmann::json json = nlohmann::json::parse(
      Base64Decode(token.substr(0, kBytesMax)).value_or(""), nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) {
    return std::nullopt;
  }
  std::map<std::string, std::string> members;
  for (const auto& member : json.items()) {
    members[member.key()] = member.value().is_string() ? member.value().get<std::string>() : "";
  }
  return members;
}

void SetPerson(const query::Person& person, gitaly::CommitAuthor& out) {
  constexpr std::int64_t kDateMax = std::int64_t{1} << 53;
  constexpr std::int64_t kUnreadableDate = 9223371974719179007;  // The last second that Go knows.
  out.set_name(person.name);
  out.set_email(person.email);
  out.set_timezone(person.timezone);
  if (person.date) {
    out.mutable_date()->set_seconds(*person.date < 0 || *person.date > kDateMax ? kUnreadableDate
                                                                                : *person.date);
  }
}

gitaly::SignatureType SignatureTypeOf(query::SignatureKind kind) {
  static constexpr std::array kTypes = {gitaly::NONE, gitaly::PGP, gitaly::X509, gitaly::SSH};
  return kTypes.at(static_cast<std::size_t>(kind));
}

void SetCommit(const query::CommitText& commit, gitaly::GitCommit& out) {
  const std::string_view line = commit.message.substr(0, commit.message.find('\n'));
  out.set_id(commit.id.ToHex());
  out.set_tree_id(commit.tree.ToHex());
  for (const git::ObjectId& parent : commit.parents) {
    out.add_parent_ids(parent.ToHex());
  }
  if (commit.author) {
    SetPerson(*commit.author, *out.mutable_author());
  }
  if (commit.committer) {
    SetPerson(*commit.committer, *out.mutable_committer());
  }
  out.set_subject(std::string(
      line.substr(0, std::min(line.find_last_not_of('\r') + 1, grpc::kMessageBytesMax / 4))));
  out.set_body(std::string(commit.message.substr(0, kMessageTextBytesMax)));
  out.set_body_size(static_cast<std::int64_t>(commit.message.size()));
  out.set_encoding(AsUtf8(commit.encoding));
  out.set_signature_type(SignatureTypeOf(commit.signature));
}

Result<const query::Mailmap*> CommitFiller::mailmap() {
  if (mailmap_ == nullptr) {
    mailmap_ = QUORATE_TRY(query::Mailmap::Of(repo_));
  }
  return mailmap_.get();
}

Status CommitFiller::Fill(const ObjectId& id, gitaly::GitCommit& out) {
  const query::Mailmap* const names = QUORATE_TRY(mailmap());
  const query::CommitText commit = QUORATE_TRY(query::ReadCommit(repo_, id, names));
  SetCommit(commit, out);
  if (with_trailers_) {
    AddTrailers(commit, out);
  }
  return Ok();
}

Status InPieces(std::string_view bytes, const query::Sink& send) {
  constexpr std::size_t kPieceBytes = 128 << 10;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(bytes.size(), kPieceBytes))) {
    QUORATE_TRY(send(bytes.substr(0, kPieceBytes)));
  }
  return Ok();
}

}  // namespace quorate::gitlab
