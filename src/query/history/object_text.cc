#include "query/history/object_text.h"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "git/object/parsed_object.h"

namespace quorate::query {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

std::optional<Person> PersonOf(const std::optional<git::ParsedPerson>& parsed,
                               const Mailmap* mailmap) {
  if (!parsed) {
    return std::nullopt;
  }
  Person person{.name = std::string(parsed->name),
                .email = std::string(parsed->email.value_or("")),
                .timezone = std::string(parsed->zone)};
  if (mailmap != nullptr && parsed->email) {
    mailmap->Apply(person.name, person.email);
  }
  if (!parsed->seconds.empty()) {
    person.date = ParseNumber<std::int64_t>(parsed->seconds)
                      .value_or(std::numeric_limits<std::int64_t>::max());
  }
  return person;
}

bool IsSignatureHeader(std::string_view key) {
  return key == "gpgsig " || key == "gpgsig-sha256 ";
}

}  // namespace

SignatureKind KindOfSignature(std::string_view signature) {
  const std::string_view line = TakeLine(signature);
  if (line == "-----BEGIN PGP SIGNATURE-----" || line == "-----BEGIN PGP MESSAGE-----") {
    return SignatureKind::kPgp;
  }
  if (line == "-----BEGIN SIGNED MESSAGE-----") {
    return SignatureKind::kX509;
  }
  return line == "-----BEGIN SSH SIGNATURE-----" ? SignatureKind::kSsh : SignatureKind::kNone;
}

Result<CommitText> ReadCommit(Repo& repo, const ObjectId& id, const Mailmap* mailmap) {
  CommitText commit{.id = id, .object = QUORATE_TRY(repo.Read(id, ObjectType::kCommit))};
  git::ParsedCommit parsed = QUORATE_TRY(git::ParseCommit(repo.format(), commit.object.content));
  commit.author = PersonOf(parsed.Author(), mailmap);
  commit.committer = PersonOf(parsed.Committer(), mailmap);
  commit.encoding = parsed.Encoding();
  commit.message = parsed.Message();
  commit.tree = parsed.tree;
  commit.parents = std::move(parsed.parents);
  while (const std::optional<git::HeaderLine> header = git::TakeHeaderLine(parsed.rest)) {
    if (IsSignatureHeader(header->key)) {
      commit.signature = KindOfSignature(header->value);
      break;
    }
  }
  return commit;
}

Result<TagText> ReadTag(Repo& repo, const ObjectId& id, const Mailmap* mailmap) {
  TagText tag{.object = QUORATE_TRY(repo.Read(id, ObjectType::kTag))};
  const git::ParsedTag parsed = QUORATE_TRY(git::ParseTag(repo.format(), tag.object.content));
  tag.tagger = PersonOf(parsed.Tagger(), mailmap);
  tag.message = parsed.Message();
  return tag;
}

Signed SplitSignedCommit(std::string_view content) {
  Signed parts;
  int signatures = 0;
  bool in_signature = false;
  while (const std::optional<git::HeaderLine> header = git::TakeHeaderLine(content)) {
    const auto [key, value] = *header;
    signatures += IsSignatureHeader(key) ? 1 : 0;
    in_signature = IsSignatureHeader(key) || (in_signature && key == " ");
    if (!in_signature) {
      parts.text.append(key).append(value).append("\n");
    } else if (signatures == 1) {
      parts.signature.append(key == " " ? "\n" : "").append(value);
    }
  }
  parts.text += content;
  return parts;
}

Signed SplitSignedTag(std::string_view content) {
  const std::size_t begin = content.find("-----BEGIN");
  if (begin == 0 || begin == std::string_view::npos) {
    return {.signature = "", .text = std::string(content)};
  }
  const std::size_t size = content.size() - begin - (content.ends_with('\n') ? 1 : 0);
  return {.signature = std::string(content.substr(begin, size)),
          .text = std::string(content.substr(0, begin))};
}

std::string SubjectOf(std::string_view message) {
  std::string subject;
  while (!message.empty()) {
    std::string_view line = TakeLine(message);
    line = line.substr(0, line.find_last_not_of(kBlanks) + 1);
    if (line.empty() && !subject.empty()) {
      break;
    }
    subject.append(subject.empty() ? "" : " ").append(line);
  }
  return subject;
}

}  // namespace quorate::query
