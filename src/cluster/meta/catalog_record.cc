#include "cluster/meta/catalog_record.h"

#include <fmt/format.h>

#include <cstddef>

#include "base/bytes.h"

namespace quorate::cluster {
namespace {

constexpr char kWithoutMembers = 1;  // Format versions.
constexpr char kWithMembers = 2;
constexpr char kWithOrigin = 3;
constexpr char kWithIdentity = 4;
constexpr char kWithRenames = 5;
constexpr char kWithCreation = 6;
constexpr std::size_t kFixedBytes = 1 + 1 + 1 + 8;  // Version, state, object format, partition.

Error Damaged(std::string_view what) {
  return Error(Code::kCorruption, fmt::format("catalog record: {}", what));
}

Status TakeRenames(char version, std::string_view& rest, CatalogRecord& record) {
  if (rest.size() < 8 + 8 || (version == kWithRenames && ReadBigEndian64(rest) == 0) ||
      ReadBigEndian64(rest.substr(8)) > rest.size() - 8 - 8) {
    return Damaged("its first name cannot be read");
  }
  record.renames = ReadBigEndian64(rest);
  record.identity.first_name = rest.substr(8 + 8, ReadBigEndian64(rest.substr(8)));
  rest.remove_prefix(8 + 8 + record.identity.first_name.size());
  return Ok();
}

Status TakeCreation(std::string_view& rest, RepositoryCreation& creation) {
  const std::size_t size = rest.size() > 8 ? static_cast<std::uint8_t>(rest[8]) : 0;
  if (rest.size() < 8 + 1 + size || ReadBigEndian64(rest) == 0) {
    return Damaged("its creation cannot be read");
  }
  creation = {.unix_seconds = static_cast<std::int64_t>(ReadBigEndian64(rest)),
              .transaction = std::string(rest.substr(8 + 1, size))};
  rest.remove_prefix(8 + 1 + size);
  return Ok();
}

}  // namespace

std::string CatalogRecord::Encode() const {
  const char version = creation.unix_seconds != 0 ? kWithCreation
                       : renames != 0             ? kWithRenames
                       : identity.random != 0     ? kWithIdentity
                       : is_unfinished_fork()     ? kWithOrigin
                       : first_members.empty()    ? kWithoutMembers
                                                  : kWithMembers;
  std::string bytes = {version, static_cast<char>(state), static_cast<char>(format)};
  AppendBigEndian64(bytes, partition.value);
  if (version >= kWithOrigin) {
    AppendBigEndian64(bytes, origin.value);
    AppendBigEndian64(bytes, forked_by.value);
  }
  if (version >= kWithIdentity) {
    AppendBigEndian64(bytes, identity.random);
    AppendBigEndian64(bytes, identity.forked_from.value);
    AppendBigEndian64(bytes, identity.forked_at.value);
  }
  if (version >= kWithRenames) {
    AppendBigEndian64(bytes, renames);
    AppendBigEndian64(bytes, identity.first_name.size());
    bytes += identity.first_name;
  }
  if (version >= kWithCreation) {
    AppendBigEndian64(bytes, static_cast<std::uint64_t>(creation.unix_seconds));
    bytes.push_back(static_cast<char>(creation.transaction.size()));
    bytes += creation.transaction;
  }
  if (version != kWithoutMembers) {
    bytes.push_back(static_cast<char>(first_members.size()));
    for (const ReplicaId member : first_members) {
      AppendBigEndian64(bytes, member.value);
    }
  }
  bytes += default_branch;
  return bytes;
}

Result<CatalogRecord> CatalogRecord::Decode(std::string_view bytes) {
  if (bytes.size() < kFixedBytes) {
    return Damaged(fmt::format("{} bytes are too few", bytes.size()));
  }
  if (bytes[0] < kWithoutMembers || bytes[0] > kWithCreation) {
    return Damaged(fmt::format("format {} is unknown", static_cast<unsigned char>(bytes[0])));
  }
  CatalogRecord record;
  record.state = static_cast<State>(bytes[1]);
  if (record.state < State::kCreating || record.state > State::kDeleting) {
    return Damaged("its state is unknown");
  }
  record.format = static_cast<git::ObjectFormat>(bytes[2]);
  if (record.format != git::ObjectFormat::kSha1 && record.format != git::ObjectFormat::kSha256) {
    return Damaged("its object format is unknown");
  }
  record.partition = PartitionId{ReadBigEndian64(bytes.substr(3))};
  if (record.partition <= kMetaPartition) {
    return Damaged("its partition cannot hold a repository");
  }
  std::string_view rest = bytes.substr(kFixedBytes);
  if (bytes[0] >= kWithOrigin) {
    if (rest.size() < 8 + 8 || (bytes[0] == kWithOrigin && ReadBigEndian64(rest) == 0)) {
      return Damaged("its origin cannot be read");
    }
    record.origin = PartitionId{ReadBigEndian64(rest)};
    record.forked_by = NodeId{ReadBigEndian64(rest.substr(8))};
    rest.remove_prefix(8 + 8);
  }
  if (bytes[0] >= kWithIdentity) {
    if (rest.size() < 8 + 8 + 8 || (bytes[0] == kWithIdentity && ReadBigEndian64(rest) == 0)) {
      return Damaged("its identity cannot be read");
    }
    record.identity = {.random = ReadBigEndian64(rest),
                       .forked_from = PartitionId{ReadBigEndian64(rest.substr(8))},
                       .forked_at = Lsn{ReadBigEndian64(rest.substr(8 + 8))}};
    rest.remove_prefix(8 + 8 + 8);
  }
  QUORATE_TRY(bytes[0] >= kWithRenames ? TakeRenames(bytes[0], rest, record) : Ok());
  QUORATE_TRY(bytes[0] >= kWithCreation ? TakeCreation(rest, record.creation) : Ok());
  if (bytes[0] != kWithoutMembers) {
    const std::size_t count = rest.empty() ? 0 : static_cast<std::uint8_t>(rest[0]);
    if ((count == 0 && bytes[0] == kWithMembers) || rest.size() < 1 + 8 * count) {
      return Damaged("its members cannot be read");
    }
    rest.remove_prefix(1);
    for (std::size_t i = 0; i < count; ++i, rest.remove_prefix(8)) {
      record.first_members.push_back(ReplicaId{ReadBigEndian64(rest)});
    }
  }
  record.default_branch = std::string(rest);
  return record;
}

Error NameInUse(const std::string& name, const CatalogRecord& holder) {
  if (holder.state == CatalogRecord::State::kDeleting) {
    return Error(Code::kAlreadyExists, fmt::format("repository {} is still being deleted", name));
  }
  return Error(Code::kAlreadyExists,
               holder.is_unfinished_fork()
                   ? fmt::format("the creation of repository {} has not finished; try again", name)
                   : fmt::format("repository {} exists already", name));
}

}  // namespace quorate::cluster
