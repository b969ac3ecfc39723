#include "base/result.h"

#include <gtest/gtest.h>

#include <memory>
#include <type_traits>
#include <utility>

namespace quorate {
namespace {

static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
static_assert(std::is_nothrow_move_constructible_v<Result<std::unique_ptr<int>>>);

TEST(ResultTest, AnAssignmentReleasesTheValueOrErrorBeforeIt) {
  const auto value = std::make_shared<int>(7);
  const auto detail = std::make_shared<ErrorDetail>();
  {
    Result<std::shared_ptr<int>> result = value;
    const Result<std::shared_ptr<int>> copy = result;
    EXPECT_EQ(value.use_count(), 3);

    result = Error(Code::kNotFound, "gone").WithDetail(detail);
    EXPECT_EQ(result.error().message(), "gone");
    EXPECT_EQ(value.use_count(), 2);
    EXPECT_EQ(detail.use_count(), 2);

    result = copy;
    EXPECT_EQ(*result, value);
    EXPECT_EQ(detail.use_count(), 1);
  }
  EXPECT_EQ(value.use_count(), 1);
}

TEST(ResultTest, TakesAPartOfItself) {
  Result<std::unique_ptr<int>> result = std::make_unique<int>(7);
  result = std::move(*result);
  EXPECT_EQ(**result, 7);

  result = Error(Code::kNotFound, "gone");
  result = result.error();
  EXPECT_EQ(result.error().message(), "gone");
}

}  // namespace
}  // namespace quorate
