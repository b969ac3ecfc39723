# rails.rb DIRECTORY: GitLab's internal API. It appends the body of each request to the file of its endpoint.
#
# Files in DIRECTORY steer it:
#   ENDPOINT.status   it answers with that status, and records the request in ENDPOINT.failed
#   ENDPOINT.hold     it creates the file "held", and waits until ENDPOINT.hold is gone
#   refuse            /allowed refuses with that text
#   callbacks         /allowed looks at the push through each of these ports, and writes the file "seen"
#   skew              its clock is so many seconds ahead
#   leave             it stops listening before it answers /pre_receive
require 'base64'
require 'socket'
require 'time'
require_relative 'client'

Dir.chdir(ARGV.fetch(0))

def now = Time.now + (File.exist?('skew') ? File.read('skew').to_i : 0)

def signed?(token)
  head, claims, signature = token.to_s.split('.')
  Base64.urlsafe_decode64(signature.to_s) == OpenSSL::HMAC.digest('SHA256', File.read('secret').strip, "#{head}.#{claims}") &&
    JSON.parse(Base64.urlsafe_decode64(claims)).then { |all| all['iss'] == 'gitlab-shell' && all['exp'] > now.to_i }
end

# One line for each form in which Rails names objects: whether it has the old and the new commit, and all its commits.
def look(port, push)
  client = Client.new("127.0.0.1:#{port}")
  handle, alternates = JSON.parse(push['env']).values_at('GIT_OBJECT_DIRECTORY_RELATIVE', 'GIT_ALTERNATE_OBJECT_DIRECTORIES_RELATIVE')
  { all: [handle, alternates], pushed: [handle, []], store: ['', []], objects: ['objects', []] }.map do |form, (directory, others)|
    repository = { storage_name: 'default', relative_path: push['relative_path'],
                   git_object_directory: directory, git_alternate_object_directories: others }
    exists = client.call('CheckObjectsExist', [{ repository: repository, revisions: push['changes'].split.first(2) }])
    commits = client.call('ListAllCommits', [{ repository: repository }]).flat_map { |answer| answer.commits.map(&:subject) }
    "#{form}: #{exists.flat_map { |answer| answer.revisions.map(&:exists) }.join(' ')} #{commits.sort.join(' ')}\n"
  end.join
end

def answer(endpoint, body)
  if File.exist?("#{endpoint}.status")
    File.write("#{endpoint}.failed", "#{body}\n", mode: 'a')
    return [File.read("#{endpoint}.status").to_i, {}]
  end
  File.write(endpoint, "#{body}\n", mode: 'a')
  File.write('held', '') if File.exist?("#{endpoint}.hold")
  sleep 0.01 while File.exist?("#{endpoint}.hold")
  case endpoint
  when 'allowed'
    File.write('seen', File.read('callbacks').split.map { |port| look(port, JSON.parse(body)) }.join) if File.exist?('callbacks')
    File.exist?('refuse') ? [401, { status: false, message: File.read('refuse').strip }] : [200, { status: true }]
  when 'check' then [200, { api_version: 'v4', gitlab_version: '18.9.0', redis: true }]
  when 'pre_receive' then [200, { reference_counter_increased: true }]
  when 'post_receive' then [200, { reference_counter_decreased: true, messages: [{ type: 'basic', message: 'Rails was told' }] }]
  end
end

def serve(socket, listener)
  head = socket.gets("\r\n\r\n") or return
  endpoint = head[%r{\A(?:GET|POST) /api/v4/internal/(\w+) }, 1]
  body = socket.read(head[/^content-length: (\d+)/i, 1].to_i)
  status, json = signed?(head[/^gitlab-shell-api-request: (\S+)/i, 1]) ? answer(endpoint, body) : [401, {}]
  listener.close if endpoint == 'pre_receive' && File.exist?('leave')
  socket.write("HTTP/1.1 #{status} -\r\nContent-Type: application/json\r\nContent-Length: #{json.to_json.bytesize}\r\n" \
               "Date: #{now.httpdate}\r\nConnection: close\r\n\r\n#{json.to_json}")
rescue Errno::EPIPE, Errno::ECONNRESET
  warn 'the node has left'
ensure
  socket.close
end

listener = TCPServer.new('127.0.0.1', File.read('port').to_i)
File.write('ready', '')
threads = []
begin
  loop { threads << Thread.new(listener.accept) { |socket| serve(socket, listener) } }
rescue IOError
  threads.each(&:join)
end
