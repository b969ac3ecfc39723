#include "cluster/transfer/state_file.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "base/bytes.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kStateSizesBytes = 8;

}  // namespace

StateFile::StateFile(const kv::Reader& view, StorageId storage_id) : view_(view) {
  AppendBigEndian64(prefix_, storage_id.value);
  AppendBigEndian64(end_, storage_id.Next().value);
  marks_.emplace(0, prefix_);
}

std::pair<std::uint64_t, std::string> StateFile::FindMark(std::uint64_t offset) {
  const MutexLock lock(mutex_);
  return *std::prev(marks_.upper_bound(offset));
}

Result<std::string> StateFile::Read(std::uint64_t offset, std::uint64_t length) {
  const std::pair<std::uint64_t, std::string> first = FindMark(offset);
  std::pair<std::uint64_t, std::string> last = first;
  std::string piece;
  const auto it = view_.NewIterator(kv::Family::kState, first.second, end_);
  for (std::uint64_t at = first.first; it->Valid() && piece.size() < length; it->Next()) {
    last.first = at;
    last.second = it->key();
    const std::string_view key = it->key().substr(prefix_.size());
    std::string sizes;
    AppendBigEndian32(sizes, static_cast<std::uint32_t>(key.size()));
    AppendBigEndian32(sizes, static_cast<std::uint32_t>(it->value().size()));
    for (const std::string_view part : {std::string_view(sizes), key, it->value()}) {
      if (at + part.size() > offset) {
        piece += part.substr(offset - std::min(offset, at), length - piece.size());
      }
      at += part.size();
    }
  }
  QUORATE_TRY(it->status());
  const MutexLock lock(mutex_);
  marks_.insert(std::move(last));
  return piece;
}

std::vector<std::pair<std::string, std::string>> TakeStateRecords(std::string& bytes) {
  std::vector<std::pair<std::string, std::string>> records;
  std::string_view rest = bytes;
  while (rest.size() >= kStateSizesBytes) {
    const std::size_t key = ReadBigEndian32(rest);
    const std::size_t value = ReadBigEndian32(rest.substr(4));
    if (rest.size() < kStateSizesBytes + key + value) {
      break;
    }
    rest.remove_prefix(kStateSizesBytes);
    records.emplace_back(rest.substr(0, key), rest.substr(key, value));
    rest.remove_prefix(key + value);
  }
  bytes.erase(0, bytes.size() - rest.size());
  return records;
}

}  // namespace quorate::cluster
