# Another Git server on loopback, with the repositories of a folder: `git http-backend` and `git daemon`.
#
# The first part of a path chooses how HTTP behaves: open, locked (needs AUTHORIZATION), moved (redirects), stalled (waits for
# `release`), page (a web page), page-once (a web page, and then open), dumb (plain files), or hollow/ID (advertises a branch with that id, and has no objects).
require 'open3'
require 'socket'

class GitServer
  AUTHORIZATION = "Basic #{['ann:pass/word'].pack('m0')}".freeze
  # The name localhost does not lead to the second one.
  ADDRESSES = %w[127.0.0.1 127.0.0.2].freeze
  Seen = Struct.new(:address, :path, :headers, :bytes_sent)

  attr_reader :seen, :stalled

  def initialize(root)
    @root = root
    @seen = []
    @stalled = Queue.new
    @released = Queue.new
    @ports = { http: listen { |socket| serve_http(socket) }, git: listen { |socket| serve_git(socket) } }
  end

  def url(path, scheme: :http, host: '127.0.0.1') = "#{scheme}://#{host}:#{@ports.fetch(scheme)}/#{path}"
  def release = @released << true

  private

  def listen(&serve)
    first = TCPServer.new(ADDRESSES[0], 0)
    [first, TCPServer.new(ADDRESSES[1], first.addr[1])].each do |server|
      Thread.new { loop { Thread.new(server.accept) { |socket| close_after(socket, &serve) } } }
    end
    first.addr[1]
  end

  def close_after(socket)
    yield socket
  rescue SystemCallError, EOFError
    nil # The client was killed.
  ensure
    socket.close
  end

  def serve_git(socket)
    @seen << Seen.new(socket.addr[3])
    system('git', 'daemon', '--inetd', '--export-all', '--enable=receive-pack', '--log-destination=none', "--base-path=#{@root}",
           in: socket, out: socket)
  end

  def read_body(socket, headers)
    return socket.read(headers['content-length'].to_i) unless headers['transfer-encoding']

    body = ''.b
    while (size = socket.readline.to_i(16)).positive?
      body << socket.read(size + 2)[0, size]
    end
    body.tap { socket.readline }
  end

  def serve_http(socket)
    verb, path = socket.readline.split
    headers = socket.readline("\r\n\r\n").lines(chomp: true).grep(/: /).to_h { |line| line.split(': ', 2) }.transform_keys(&:downcase)
    @seen << (seen = Seen.new(socket.addr[3], path, headers, 0))
    head, body = answer(verb, path, headers, read_body(socket, headers))
    seen.bytes_sent = body.bytesize
    socket.write("HTTP/1.1 #{head[/^Status: ([^\r]*)/, 1] || '200 OK'}\r\n#{head}\r\nContent-Length: #{body.bytesize}\r\nConnection: close\r\n\r\n", body)
  end

  def answer(verb, path, headers, body)
    _, kind, rest = path.split('/', 3)
    given = headers['authorization']
    return ["Status: 403 Forbidden\r\nContent-Type: text/plain", "#{given} is wrong\n"] if kind == 'locked' && given != AUTHORIZATION
    return ["Status: 301 Moved\r\nLocation: /open/#{rest}", ''] if kind == 'moved'
    return hollow(verb, rest[/\h+/]) if kind == 'hollow'
    return ['Content-Type: text/html', '<html>Sign in</html>'] if kind == 'page' || (kind == 'page-once' && @seen.one?)
    return plain_file(rest[/[^?]*/]) if kind == 'dumb'

    (@stalled << true) && @released.pop if kind == 'stalled' && verb == 'GET'
    file, query = rest.split('?')
    variables = { 'GIT_PROJECT_ROOT' => @root, 'GIT_HTTP_EXPORT_ALL' => '1', 'REMOTE_USER' => 'ann', 'REQUEST_METHOD' => verb,
                  'PATH_INFO' => "/#{file}", 'QUERY_STRING' => query, 'CONTENT_TYPE' => headers['content-type'],
                  'HTTP_CONTENT_ENCODING' => headers['content-encoding'], 'GIT_PROTOCOL' => headers['git-protocol'] }
    Open3.capture3(variables, 'git', 'http-backend', stdin_data: body, binmode: true).first.split("\r\n\r\n", 2)
  end

  def plain_file(path)
    File.file?("#{@root}/#{path}") ? ['Content-Type: text/plain', File.binread("#{@root}/#{path}")] : ['Status: 404 Not Found', '']
  end

  def hollow(verb, id)
    return ['Status: 500 Hollow', ''] unless verb == 'GET'

    packet = ->(text) { format('%04x%s0000', text.bytesize + 4, text) }
    ['Content-Type: application/x-git-upload-pack-advertisement',
     packet["# service=git-upload-pack\n"] + packet["#{id} refs/heads/hollow\0multi_ack_detailed side-band-64k\n"]]
  end
end
