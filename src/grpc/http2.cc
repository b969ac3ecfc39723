#include "grpc/http2.h"

#include <nghttp2/nghttp2.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"

namespace quorate::grpc {
namespace {

constexpr std::uint32_t kStreamsMax = 2048;
constexpr std::uint32_t kStreamWindow = 512 << 10;
constexpr std::int32_t kConnectionWindow = 16 << 20;
constexpr std::uint32_t kHeaderBytesMax = 64 << 10;

// nghttp2 copies the fields, and does not write to them.
std::vector<nghttp2_nv> FieldsOf(const Metadata& metadata) {
  const auto bytes = [](const std::string& text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  std::vector<nghttp2_nv> fields;
  fields.reserve(metadata.size());
  for (const auto& [name, value] : metadata) {
    fields.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  }
  return fields;
}

const Metadata& AnswerHeaders() {
  static const Metadata headers = {{":status", "200"}, {"content-type", "application/grpc"}};
  return headers;
}

bool EndsStream(const nghttp2_frame& frame) {
  return (frame.hd.type == NGHTTP2_HEADERS || frame.hd.type == NGHTTP2_DATA) &&
         (frame.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
}

}  // namespace

// The handle of nghttp2, and the functions that it calls.
struct Http2::Session {
  explicit Session(Http2& owner);
  ~Session() { nghttp2_session_del(handle); }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  static Http2Stream* Find(void* owner, std::int32_t id) {
    auto& streams = static_cast<Http2*>(owner)->streams_;
    const auto found = streams.find(id);
    return found == streams.end() ? nullptr : found->second.get();
  }

  static int OnBeginHeaders(nghttp2_session* /*handle*/, const nghttp2_frame* frame, void* owner) {
    if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
      auto stream = std::make_shared<Http2Stream>();
      stream->id = frame->hd.stream_id;
      static_cast<Http2*>(owner)->streams_.emplace(stream->id, std::move(stream));
    }
    return 0;
  }

  static int OnHeader(nghttp2_session* /*handle*/, const nghttp2_frame* frame,
                      const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                      std::size_t value_size, std::uint8_t /*flags*/, void* owner) {
    constexpr std::size_t kFieldOverhead = 32;  // RFC 9113, section 6.5.2.
    Http2Stream* const stream = Find(owner, frame->hd.stream_id);
    if (stream == nullptr ||
        (stream->header_bytes += name_size + value_size + kFieldOverhead) > kHeaderBytesMax) {
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;  // Resets the stream.
    }
    (stream->has_headers ? stream->trailers : stream->headers)
        .emplace_back(std::string(reinterpret_cast<const char*>(name), name_size),
                      std::string(reinterpret_cast<const char*>(value), value_size));
    return 0;
  }

  static int OnData(nghttp2_session* handle, std::uint8_t /*flags*/, std::int32_t id,
                    const std::uint8_t* bytes, std::size_t size, void* owner) {
    if (Http2Stream* const stream = Find(owner, id)) {
      stream->in.Append({reinterpret_cast<const char*>(bytes), size});
      stream->on_change();
    }
    return nghttp2_session_consume_connection(handle, size);
  }

  static int OnFrame(nghttp2_session* /*handle*/, const nghttp2_frame* frame, void* owner) {
    auto& self = *static_cast<Http2*>(owner);
    self.was_greeted_ = true;
    if (frame->hd.type == NGHTTP2_PING && (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0 &&
        self.awaits_ping_) {
      self.GoAway();
    }
    Http2Stream* const stream = Find(owner, frame->hd.stream_id);
    if (stream == nullptr) {
      return 0;
    }
    stream->in_ended = stream->in_ended || EndsStream(*frame);
    if (frame->hd.type == NGHTTP2_HEADERS && !std::exchange(stream->has_headers, true) &&
        self.on_request_) {
      self.on_request_(self.streams_.at(stream->id));
    }
    stream->on_change();
    return 0;
  }

  // After a complete answer the client need not send the rest of its request (RFC 9113, section 8.1).
  static int OnSent(nghttp2_session* handle, const nghttp2_frame* frame, void* owner) {
    const Http2Stream* const stream = Find(owner, frame->hd.stream_id);
    if (stream != nullptr && static_cast<Http2*>(owner)->on_request_ && EndsStream(*frame) &&
        !stream->in_ended) {
      nghttp2_submit_rst_stream(handle, NGHTTP2_FLAG_NONE, stream->id, NGHTTP2_NO_ERROR);
    }
    // nghttp2 would send a ping before a notice that still waits.
    if (frame->hd.type == NGHTTP2_GOAWAY && static_cast<Http2*>(owner)->awaits_ping_) {
      nghttp2_submit_ping(handle, NGHTTP2_FLAG_NONE, nullptr);
    }
    return 0;
  }

  static int OnClose(nghttp2_session* /*handle*/, std::int32_t id, std::uint32_t reason,
                     void* owner) {
    if (const auto entry = static_cast<Http2*>(owner)->streams_.extract(id)) {
      entry.mapped()->closed = true;
      entry.mapped()->refused = reason == NGHTTP2_REFUSED_STREAM;
      entry.mapped()->on_change();
    }
    return 0;
  }

  static ssize_t Provide(nghttp2_session* handle, std::int32_t id, std::uint8_t* space,
                         std::size_t size, std::uint32_t* flags, nghttp2_data_source* /*source*/,
                         void* owner) {
    Http2Stream* const stream = Find(owner, id);
    if (stream == nullptr || (stream->out.empty() && !stream->out_ended)) {
      return NGHTTP2_ERR_DEFERRED;
    }
    size = stream->out.bytes().copy(reinterpret_cast<char*>(space), size);
    stream->out.Remove(size);
    if (stream->out.empty() && stream->out_ended) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
      if (const std::vector<nghttp2_nv> fields = FieldsOf(stream->last_fields); !fields.empty()) {
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        nghttp2_submit_trailer(handle, id, fields.data(), fields.size());
      }
    }
    stream->on_change();
    return static_cast<ssize_t>(size);
  }

  nghttp2_session* handle = nullptr;
  const nghttp2_data_provider provider{.source = {}, .read_callback = Provide};
};

Http2::Session::Session(Http2& owner) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_option* options = nullptr;
  QUORATE_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0 &&
                nghttp2_option_new(&options) == 0);
  nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, OnBeginHeaders);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, OnHeader);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, OnData);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, OnFrame);
  nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, OnSent);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, OnClose);
  nghttp2_option_set_no_auto_window_update(options, 1);
  nghttp2_option_set_no_closed_streams(options, 1);
  // A server that closes a new connection has then certainly seen no request.
  nghttp2_option_set_peer_max_concurrent_streams(options, 0);
  // All users of a GitLab share one connection, and cancel many calls. The server bounds the running work instead.
  nghttp2_option_set_stream_reset_rate_limit(options, std::numeric_limits<std::uint32_t>::max(),
                                             std::numeric_limits<std::uint32_t>::max());
  const auto create = owner.on_request_ ? nghttp2_session_server_new2 : nghttp2_session_client_new2;
  QUORATE_CHECK(create(&handle, callbacks, &owner, options) == 0);
  nghttp2_option_del(options);
  nghttp2_session_callbacks_del(callbacks);
  const std::array<nghttp2_settings_entry, 3> settings = {
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, owner.on_request_ ? kStreamsMax : 0},
       {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindow},
       {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, kHeaderBytesMax}}};
  nghttp2_submit_settings(handle, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(handle, NGHTTP2_FLAG_NONE, 0, kConnectionWindow);
}

Http2::Http2(OnRequest on_request)
    : on_request_(std::move(on_request)), session_(std::make_unique<Session>(*this)) {
}

Http2::~Http2() = default;

Status Http2::Feed(std::string_view bytes) {
  const ssize_t used = nghttp2_session_mem_recv(
      session_->handle, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  return used < 0 ? Error(Code::kInvalidArgument,
                          std::string("HTTP/2: ") + nghttp2_strerror(static_cast<int>(used)))
                  : Ok();
}

Status Http2::Produce(std::string& out, std::size_t size_max) {
  while (out.size() < size_max) {
    const std::uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_->handle, &bytes);
    if (size <= 0) {
      return size < 0 ? Error(Code::kInternal,
                              std::string("HTTP/2: ") + nghttp2_strerror(static_cast<int>(size)))
                      : Ok();
    }
    out.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
  }
  return Ok();
}

bool Http2::is_done() const {
  return nghttp2_session_want_read(session_->handle) == 0 &&
         nghttp2_session_want_write(session_->handle) == 0;
}

void Http2::CloseAll() {
  for (const auto& [id, stream] : std::exchange(streams_, {})) {
    stream->closed = true;
    stream->on_change();
  }
}

void Http2::AnnounceGoAway() {
  awaits_ping_ = true;
  nghttp2_submit_shutdown_notice(session_->handle);
}

void Http2::GoAway() {
  awaits_ping_ = false;
  nghttp2_submit_goaway(session_->handle, NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(session_->handle), NGHTTP2_NO_ERROR,
                        nullptr, 0);
}

std::shared_ptr<Http2Stream> Http2::Request(const Metadata& headers) {
  const std::vector<nghttp2_nv> fields = FieldsOf(headers);
  auto stream = std::make_shared<Http2Stream>();
  stream->answered = true;
  if (nghttp2_session_check_request_allowed(session_->handle) != 0) {
    stream->id = nghttp2_submit_request(session_->handle, nullptr, fields.data(), fields.size(),
                                        &session_->provider, nullptr);
  }
  return stream->id > 0 ? streams_[stream->id] = stream : nullptr;
}

// These calls fail only for a stream that has ended, or that is not waiting for bytes.
void Http2::Send(Http2Stream& stream) {
  if (std::exchange(stream.answered, true)) {
    nghttp2_session_resume_data(session_->handle, stream.id);
  } else if (!stream.closed) {
    const std::vector<nghttp2_nv> fields = FieldsOf(AnswerHeaders());
    nghttp2_submit_response(session_->handle, stream.id, fields.data(), fields.size(),
                            &session_->provider);
  }
}

void Http2::End(Http2Stream& stream, Metadata trailers) {
  stream.out_ended = true;
  if (stream.answered || stream.closed) {
    stream.last_fields = std::move(trailers);
    Send(stream);
    return;
  }
  // Clients repeat only a call whose answer is nothing but trailers.
  trailers.insert(trailers.begin(), AnswerHeaders().begin(), AnswerHeaders().end());
  const std::vector<nghttp2_nv> fields = FieldsOf(trailers);
  nghttp2_submit_response(session_->handle, stream.id, fields.data(), fields.size(), nullptr);
}

void Http2::Reset(Http2Stream& stream) {
  if (!stream.closed) {
    nghttp2_submit_rst_stream(session_->handle, NGHTTP2_FLAG_NONE, stream.id, NGHTTP2_CANCEL);
  }
}

void Http2::Consume(Http2Stream& stream, std::size_t count) {
  stream.in.Remove(count);
  nghttp2_session_consume_stream(session_->handle, stream.id, count);
}

}  // namespace quorate::grpc
