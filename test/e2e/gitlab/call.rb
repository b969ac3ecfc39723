# call.rb ADDRESS SERVICE/RPC PATH [JSON]: prints each answer as JSON, or the status of a failure.
require_relative 'client'

address, name, path, json = ARGV
fields = JSON.parse(json || '{}')
fields['repository'] = { 'storage_name' => 'default', 'relative_path' => path }.merge(fields['repository'] || {})
begin
  answers = Client.new(address).call(name, [Client::RPCS.fetch(name).request.decode_json(fields.to_json)])
  [answers].flatten.each { |answer| puts answer.class.encode_json(answer) }
rescue GRPC::BadStatus => e
  puts "#{e.class.name.delete_prefix('GRPC::')}: #{e.details}"
  exit 1
end
