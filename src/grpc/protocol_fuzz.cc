// A server's connection takes any bytes, in any pieces, and answers every request.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "grpc/protocol.h"
#include "grpc/wire.h"

namespace quorate::grpc {
namespace {

void Serve(std::string_view input) {
  std::vector<std::shared_ptr<Http2Stream>> streams;
  Protocol protocol([&](const std::shared_ptr<Http2Stream>& stream) { streams.push_back(stream); });
  const std::size_t piece = 1 + input.size() % 61;
  for (std::size_t at = 0; at < input.size(); at += piece) {
    std::string out;
    if (!protocol.Feed(input.substr(at, piece)).has_value() || !protocol.Produce(out).has_value()) {
      break;
    }
    for (const auto& stream : streams) {
      if (stream->in_ended && !stream->closed && !stream->out_ended) {
        (void)ParseTimeout(FindValue(stream->headers, "grpc-timeout"));
        protocol.http2().Consume(*stream, stream->in.size());
        protocol.http2().End(*stream, TrailersOf({}));
      }
    }
  }
  protocol.http2().CloseAll();
}

void AnswerClient(std::string_view input) {
  Protocol protocol(nullptr);
  protocol.Multiplex();
  std::string out;
  if (protocol.Feed(input).has_value() && protocol.Produce(out).has_value()) {
    (void)protocol.yamux()->Accept("sidechannel");
  }
}

void ReadMessages(std::string_view input) {
  constexpr std::size_t kBytesMax = 100;
  MessageReader reader(kBytesMax);
  while (!input.empty()) {
    const auto message = reader.Take(input);
    if (!message.has_value()) {
      return;
    }
    QUORATE_CHECK(!message->has_value() || (*message)->size() <= kBytesMax);
  }
}

}  // namespace

}  // namespace quorate::grpc

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  quorate::grpc::Serve(input);
  quorate::grpc::AnswerClient(input);
  quorate::grpc::ReadMessages(input);
  (void)quorate::grpc::ParseTrailers({{"grpc-status", "3"},
                                      {"grpc-message", std::string(input)},
                                      {"grpc-status-details-bin", std::string(input)}});
  return 0;
}
