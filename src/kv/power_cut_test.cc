// Cuts the power in the middle of a sync, over the real files of a RocksDbStore.
//
// The data written since the last finished sync is on the disk in any mixture of pages. Each page
// has its content after any of the writes since, and the file has its length after any of them.
// Sometimes one byte of the synced data has changed, too. The promise: every acknowledged batch is
// there and the others are a prefix, or the store refuses to open, and then only because of the
// changed byte.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/testing/prng.h"
#include "base/testing/seeds.h"
#include "env/testing/loggers.h"
#include "env/testing/temporary_folder.h"
#include "kv/internal/wal_check.h"
#include "kv/rocksdb_store.h"

namespace quorate::kv {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPageBytes = 4096;

std::string ReadFile(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}
void WriteFile(const fs::path& path, std::string_view bytes) {
  fs::remove(path);  // Some file systems sync a file that is emptied and written again.
  std::ofstream(path, std::ios::binary) << bytes;
}

std::string Key(std::size_t batch) {
  return std::to_string(100'000 + batch);
}

// The non-empty file of the log with the highest number.
fs::path NewestLog(const fs::path& store) {
  fs::path newest;
  for (const auto& entry : fs::directory_iterator(store)) {
    if (entry.path().extension() == ".log" && fs::file_size(entry.path()) > 0) {
      newest = std::max(newest, entry.path());
    }
  }
  return newest;
}

// The life of a store, and the possible contents of the disk after a power cut at one moment of it.
class Life {
 public:
  explicit Life(Prng& prng) : prng_(prng) {
    // A small memtable makes the log change files.
    RocksDbOptions options;
    options.state_write_buffer_bytes = prng_.OneIn(3) ? 64 << 10 : 16 << 20;
    const auto store = RocksDbStore::Open(path(), options, logger_).value();
    const std::size_t count = 2 + prng_.Below(40);
    for (std::size_t i = 0; i < count; ++i) {
      Write(*store, i);
    }
    log_ = ReadFile(newest_);
  }

  struct Cut {
    std::size_t acknowledged;  // Batches.
    std::size_t synced_bytes;  // Of the newest file.
    std::string log;           // The newest file.
    bool damaged = false;
  };

  // The power fails while one of the batches in the newest file is written or synced.
  Cut CutPower() {
    const std::size_t last = first_ + prng_.Below(writes_.size() - first_);
    Cut cut{.acknowledged = 0, .synced_bytes = 0, .log = {}};
    for (std::size_t i = 0; i < last; ++i) {
      if (writes_[i].sync) {
        cut.acknowledged = i + 1;
        cut.synced_bytes = i >= first_ ? writes_[i].end : 0;
      }
    }
    ends_ = {cut.synced_bytes};
    for (std::size_t i = std::max(first_, cut.acknowledged); i <= last; ++i) {
      ends_.push_back(writes_[i].end);
    }
    cut.log = MixPages(cut.synced_bytes);
    if (cut.synced_bytes > 0 && prng_.OneIn(3)) {
      cut.damaged = true;
      char& byte = cut.log[prng_.Below(cut.synced_bytes)];
      byte = static_cast<char>(byte ^ static_cast<char>(1 + prng_.Below(255)));
    }
    return cut;
  }

  std::string path() const { return folder_.path() + "/db"; }
  fs::path newest() const { return newest_; }
  std::size_t batches() const { return writes_.size(); }
  bool EndsARecord(std::size_t bytes) const {
    return bytes == 0 ||
           std::ranges::any_of(writes_.begin() + static_cast<std::ptrdiff_t>(first_), writes_.end(),
                               [&](const Written& w) { return w.end == bytes; });
  }

 private:
  struct Written {
    bool sync;
    std::size_t end;  // Of its record, in its file.
  };

  void Write(Store& store, std::size_t i) {
    const std::uint64_t kind = prng_.Below(10);
    const std::size_t bytes = prng_.Below(kind < 6 ? 600 : kind < 9 ? 8'000 : 90'000);
    std::string value(bytes, '\0');
    std::ranges::generate(value, [this] { return static_cast<char>(prng_.Next()); });
    WriteBatch batch;
    batch.Put(Family::kState, Key(i), std::move(value));
    const bool sync = prng_.OneIn(2);
    ASSERT_TRUE(store.Write(std::move(batch), {.sync = sync}));
    const fs::path newest = NewestLog(path());
    if (newest != newest_) {
      newest_ = newest;
      first_ = i;
    }
    writes_.push_back({.sync = sync, .end = fs::file_size(newest)});
  }

  std::string MixPages(std::size_t synced) {
    std::size_t size = AnyEnd();
    if (prng_.OneIn(3)) {  // Some file systems lengthen a file block by block.
      size = std::max(synced, std::min(size, size / kPageBytes * kPageBytes));
    }
    std::string log = log_.substr(0, synced);
    const std::uint64_t missing = prng_.Below(4);  // Few pages are missing, or most.
    while (log.size() < size) {
      const std::size_t begin = log.size();
      const std::size_t end = std::min(size, (begin / kPageBytes + 1) * kPageBytes);
      const std::size_t written = prng_.Below(4) < missing ? AnyEnd() : ends_.back();
      log += log_.substr(begin, std::clamp(written, begin, end) - begin);
      log.resize(end, '\0');
    }
    return log;
  }

  std::size_t AnyEnd() { return ends_[prng_.Below(ends_.size())]; }

  Prng& prng_;
  env::TemporaryFolder folder_;
  env::NullLogger logger_;
  std::vector<Written> writes_;
  fs::path newest_;
  std::string log_;                // The bytes of the newest file.
  std::size_t first_ = 0;          // The first batch in the newest file.
  std::vector<std::size_t> ends_;  // Of the writes since the last finished sync, and of that.
};

// How many batches are there, if they are a prefix.
std::optional<std::size_t> Prefix(const Store& store, std::size_t batches) {
  std::size_t there = 0;
  for (std::size_t i = 0; i < batches; ++i) {
    if (store.Get(Family::kState, Key(i)).value().has_value()) {
      if (there < i) {
        return std::nullopt;
      }
      ++there;
    }
  }
  return there;
}

TEST(PowerCutTest, StoreHasWhatWasAcknowledgedOrRefusesWhatWasDamaged) {
  const Seeds seeds = ChooseSeeds(1, 8);
  for (std::uint64_t seed = seeds.first; seed < seeds.end(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    Life life(prng);
    const env::TemporaryFolder folder;
    env::NullLogger logger;
    for (int i = 0; i < 3; ++i) {
      const Life::Cut cut = life.CutPower();
      const std::string copy = folder.path() + "/" + std::to_string(i);
      fs::copy(life.path(), copy, fs::copy_options::recursive);
      WriteFile(copy / life.newest().filename(), cut.log);
      // The second time after a kill directly after the first opening.
      for (int opening = 0; opening < 2; ++opening) {
        const auto store = RocksDbStore::Open(copy, {}, logger);
        if (!store) {
          ASSERT_TRUE(cut.damaged) << store.error().ToString();
          ASSERT_EQ(store.error().code(), Code::kCorruption) << store.error().ToString();
          break;
        }
        const std::optional<std::size_t> prefix = Prefix(**store, life.batches());
        ASSERT_TRUE(prefix.has_value());
        ASSERT_GE(*prefix, cut.acknowledged);
      }
    }
  }
}

// The same promise of the check alone, which takes a thousandth of the time.
TEST(PowerCutTest, CheckKeepsWhatWasAcknowledgedOrRefusesWhatWasDamaged) {
  const Seeds seeds = ChooseSeeds(1, 10);
  for (std::uint64_t seed = seeds.first; seed < seeds.end(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    Life life(prng);
    const env::TemporaryFolder folder;
    const fs::path copy = folder.path();
    fs::copy(life.path() + "/IDENTITY", copy / "IDENTITY");
    int refused = 0;
    int damaged = 0;
    for (int i = 0; i < 100; ++i) {
      const Life::Cut cut = life.CutPower();
      WriteFile(copy / life.newest().filename(), cut.log);
      const auto torn = internal::CheckWals(copy);
      damaged += cut.damaged ? 1 : 0;
      if (!torn) {
        ASSERT_TRUE(cut.damaged) << i << ": " << torn.error().ToString();
        ++refused;
        continue;
      }
      const std::size_t kept = *torn ? (*torn)->good_bytes : cut.log.size();
      ASSERT_GE(kept, cut.synced_bytes) << i;
      ASSERT_TRUE(life.EndsARecord(kept)) << i << ": " << kept;
    }
    ASSERT_GE(refused, damaged * 9 / 10);  // Only bytes between blocks may change.
  }
}

}  // namespace
}  // namespace quorate::kv
