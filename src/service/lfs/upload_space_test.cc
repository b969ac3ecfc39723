#include "service/lfs/upload_space.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "service/lfs/transfers.h"
#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

TEST(UploadSpaceTest, UploadsShareTheSpareBytes) {
  std::uint64_t spare = 100;
  UploadSpace space([&spare] { return spare; });
  UploadSpace::Reservation second(space);
  {
    UploadSpace::Reservation first(space);
    ASSERT_TRUE(first.Ensure(60));
    EXPECT_FALSE(second.Ensure(41));
    spare -= 20;
    first.Release(20);
    EXPECT_FALSE(second.Ensure(41));
    EXPECT_TRUE(second.Ensure(40));
  }
  EXPECT_TRUE(second.Ensure(80));
  spare = 5;  // Another writer has filled the disk.
  EXPECT_FALSE(second.Ensure(10));
}

using UploadReservationTest = ServiceTest;

TEST_F(UploadReservationTest, AnUploadHoldsItsAnnouncedSizeUntilItEnds) {
  const std::uint64_t size = world_.node->repositories().SpareBytes() / 3 * 2;
  const auto another_fits = [&] {
    return UploadSpace::Reservation(services().lfs_space).Ensure(size).has_value();
  };
  MemoryChannel client("");
  bool fitted_meanwhile = true;
  const LfsUpload upload{.id = Sha256("x"), .size = size, .client = client.client(), .read = [&] {
                           fitted_meanwhile = another_fits();
                           return client.Read();
                         }};

  EXPECT_FALSE(Run(ReceiveLfsFile(services(), ann_, *repository_, upload)));
  EXPECT_FALSE(fitted_meanwhile);
  EXPECT_TRUE(another_fits());
}

}  // namespace
}  // namespace quorate::service
