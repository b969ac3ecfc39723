# A client of Gitaly's protocol on the gRPC library that Rails uses. GITALY_CLASSES names the output of protoc.
require 'grpc'
require 'json'
require 'openssl'

$LOAD_PATH << ENV.fetch('GITALY_CLASSES')
Dir["#{ENV.fetch('GITALY_CLASSES')}/gitaly/*_pb.rb"].each { |file| require file }

class Client
  Rpc = Struct.new(:request, :response, :kind)
  KINDS = %i[request_response server_streamer client_streamer bidi_streamer].freeze

  # This version of protobuf keeps no descriptors of services.
  RPCS = Dir["#{__dir__}/../../../proto/gitaly/*.proto"].flat_map do |file|
    text = File.read(file)
    text.scan(/rpc (\w+)\((stream )?(\w+)\)\s+returns \((stream )?(\w+)\)/).map do |name, sends, request, gets, response|
      ["#{text[/^service (\w+)/, 1]}/#{name}",
       Rpc.new(Gitaly.const_get(request), Gitaly.const_get(response), KINDS[(sends ? 2 : 0) + (gets ? 1 : 0)])]
    end
  end.to_h

  def self.signed(token = ENV.fetch('GITALY_TOKEN'), time = Time.now)
    { 'authorization' => "Bearer v2.#{OpenSSL::HMAC.hexdigest('SHA256', token, time.to_i.to_s)}.#{time.to_i}" }
  end

  attr_reader :stub

  def initialize(address)
    credentials = ENV['GITALY_CA'] ? GRPC::Core::ChannelCredentials.new(File.read(ENV['GITALY_CA'])) : :this_channel_is_insecure
    @stub = GRPC::ClientStub.new(address, credentials, channel_args: { 'grpc.enable_http_proxy' => 0 })
  end

  # Takes a hash for each request. Returns the answer, or an array if the RPC streams its answers.
  def call(name, requests, metadata: Client.signed, deadline: Time.now + 120)
    full, rpc = RPCS.find { |known, _| known == name || known.end_with?("/#{name}") }
    messages = requests.map { |fields| fields.is_a?(Hash) ? rpc.request.new(fields) : fields }
    answers = stub.send(rpc.kind, "/gitaly.#{full}", KINDS.index(rpc.kind) < 2 ? messages.first : messages,
                        rpc.request.method(:encode), rpc.response.method(:decode), metadata: metadata, deadline: deadline)
    answers.is_a?(Enumerator) ? answers.to_a : answers
  end

  # For calls without classes. `requests` yields the bytes of each message.
  def raw(path, requests, metadata: Client.signed, deadline: Time.now + 120, **options)
    stub.bidi_streamer(path, requests, :itself.to_proc, :itself.to_proc, metadata: metadata, deadline: deadline, **options)
  end
end

def same(found, expected)
  raise "expected: #{expected.inspect[0, 2000]}\n   found: #{found.inspect[0, 2000]}" unless found == expected
end

def fails_with(status)
  yield
  raise "should have failed with #{status}"
rescue GRPC::BadStatus => e
  raise unless e.is_a?(status)

  e
end

# Runs all checks, also after a failure.
def check(title)
  yield
rescue StandardError => e
  warn "#{title}: #{e.message}", e.backtrace.grep(/#{Regexp.escape($PROGRAM_NAME)}/).first
  at_exit { exit 1 }
end
