#include "objects/internal/read/packed_objects.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "base/testing/prng.h"
#include "env/posix/file_system.h"
#include "git/pack/delta.h"
#include "git/pack/zlib.h"
#include "objects/object_cache.h"
#include "objects/testing/object_store_fixture.h"

namespace quorate::objects::internal {
namespace {

class PackedObjectsTest : public testing::TestWithParam<git::ObjectFormat> {
 protected:
  // Returns the name of the pack. `index_options` are those of `git index-pack`.
  std::string Store(const git::PackBuilder& pack,
                    const std::string& index_options = "--index-version=2") {
    const std::string said = repo_.Output({"index-pack", "--stdin", index_options}, pack.Finish());
    std::string name = "pack-" + said.substr(said.find('\t') + 1);
    packed_.OnChanged(name);
    return name;
  }
  std::string Noise(std::size_t size) {
    std::string noise(size, ' ');
    std::ranges::generate(noise, [this] { return static_cast<char>(prng_.Next()); });
    return noise;
  }
  // The content, "none", or the code of the error.
  std::string Read(const git::ObjectId& id, std::uint64_t size_max = 1 << 20) {
    const Result<std::optional<SharedObject>> found = packed_.Find(id, size_max);
    return std::string(!found   ? CodeName(found.error().code())
                       : *found ? (*found)->content
                                : "none");
  }
  std::string Writable(const std::string& file) {
    std::filesystem::permissions(folder_ + file, std::filesystem::perms::owner_all);
    return folder_ + file;
  }

  Prng prng_{1};
  git::GitRepo repo_{GetParam()};
  const std::string folder_ = repo_.objects() + "/pack/";
  env::PosixFileSystem files_;
  ObjectCache cache_{1 << 20};
  PackedObjects packed_{folder_, GetParam(), files_, cache_};
};

TEST_P(PackedObjectsTest, ReadsChainsOfBothKindsOfDeltasAtLargeOffsets) {
  git::PackBuilder pack(GetParam());
  std::string text = Noise(3000);
  git::ObjectId id = pack.Blob(text);
  std::map<git::ObjectId, std::string> contents = {{id, text}};
  for (int i = 0; i < 300; ++i) {
    const std::string next = Noise(i % 50 == 0 ? 3000 : 10) + text;
    id = i % 3 == 0 ? pack.ReferenceDelta(git::ObjectType::kBlob, text, next)
                    : pack.OffsetDelta(id, next);
    contents[id] = text = next;
  }
  Store(pack, "--index-version=2,5000");  // Later offsets are in the table of 64-bit ones.

  for (const auto& object : contents) {
    EXPECT_EQ(Read(object.first, object.second.size() - 1), "resource_exhausted");
    EXPECT_EQ(Read(object.first), object.second);
    const ObjectHead head = packed_.FindHead(object.first).value().value();
    EXPECT_TRUE(head.type == git::ObjectType::kBlob && head.size == object.second.size());
    const PackedForm form = packed_.FindForm(object.first).value().value();
    const git::Inflated inflated = git::InflateExactly(form.stream, form.size).value();
    EXPECT_TRUE(inflated.consumed == form.stream.size() && git::Crc32(form.entry) == form.crc);
    EXPECT_EQ(form.base ? git::ApplyDelta(contents.at(*form.base), inflated.bytes, 1 << 20).value()
                        : inflated.bytes,
              object.second);
  }
  EXPECT_EQ(Read(git::ObjectId::Zero(GetParam())), "none");
}

TEST_P(PackedObjectsTest, ASoundCopyCountsBeforeADamagedOne) {
  const std::string text = Noise(50'000);
  git::PackBuilder pack(GetParam());
  const git::ObjectId id = pack.Blob(text);
  const std::string first = Store(pack);
  pack.Blob("other");
  const std::string second = Store(pack);

  std::fstream(Writable(first + ".pack"), std::ios::in | std::ios::out).seekp(9000) << "rotten";
  EXPECT_EQ(Read(id), text);
  std::fstream(Writable(second + ".pack"), std::ios::in | std::ios::out).seekp(9000) << "rotten";
  EXPECT_EQ(Read(id), "corruption");
}

TEST_P(PackedObjectsTest, APackThatIsCutOffWhileOpenIsDamagedUntilItIsReplaced) {
  const std::string text = Noise(200'000);
  git::PackBuilder pack(GetParam());
  const git::ObjectId id = pack.Blob(text);
  const std::string path = Writable(Store(pack) + ".pack");
  ASSERT_EQ(Read(id), text);

  std::filesystem::resize_file(path, 100);
  EXPECT_EQ(Read(id), "corruption");

  ASSERT_TRUE(files_.WriteFile(path, pack.Finish()));
  EXPECT_EQ(Read(id), text);
}

TEST_P(PackedObjectsTest, AFormOutlivesItsPack) {
  const std::string text = Noise(50'000);
  git::PackBuilder pack(GetParam());
  const git::ObjectId id = pack.Blob(text);
  const std::string name = Store(pack);
  const PackedForm form = packed_.FindForm(id).value().value();

  ASSERT_TRUE(files_.RemoveAll(folder_ + name + ".pack"));
  packed_.OnChanged(name);

  EXPECT_EQ(Read(id), "none");
  EXPECT_EQ(git::InflateStored(form.stream, form.size).value(), text);
}

INSTANTIATE_TEST_SUITE_P(Formats, PackedObjectsTest, kBothFormats, NameOfFormat);

}  // namespace
}  // namespace quorate::objects::internal
