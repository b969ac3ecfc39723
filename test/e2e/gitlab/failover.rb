# failover.rb GROUP ARGUMENT...: writes of users while nodes die. The file "outcomes" gets a line for each write: its name and status.
require 'open3'
require_relative 'client'

USER = { gl_id: 'user-1', gl_username: 'ann', name: 'Ann', email: 'ann@example.org' }.freeze
ACKNOWLEDGED_AT_LEAST = 2 # By each writer, before and after the kill.
LEAD_MAX = 5 # A merge fails if its branch moves, so on a slow machine it would lose every race.

class Writer
  attr_reader :acknowledged

  def initialize(port, path, branch)
    @client = Client.new("127.0.0.1:#{port}")
    @repository = { storage_name: 'default', relative_path: path, gl_repository: 'project-1' }
    @branch = branch
    @acknowledged = 0
  end

  def commit(name, branch = @branch, **start)
    header = { repository: @repository, user: USER, branch_name: branch, commit_message: name, **start }
    @client.call('UserCommitFiles', [{ header: header }, { action: { header: { action: :CREATE, file_path: name } } }, { action: { content: name } }])
           .branch_update.commit_id
  end

  def commit_once(name) = (@acknowledged += 1 if record(name) { commit(name) })

  def merge_once(name)
    source = record("#{name}-source") { commit("#{name}-source", name, start_branch_name: 'main') } or return
    @acknowledged += 1 if record(name) { merge(name, source) }
  end

  private

  # The second request follows the first answer.
  def merge(name, source)
    requests = Queue.new << { repository: @repository, user: USER, branch: @branch, commit_id: source, message: name }
    stream = Enumerator.new { |out| while (fields = requests.pop) do out << Gitaly::UserMergeBranchRequest.new(fields).to_proto end }
    @client.raw('/gitaly.OperationService/UserMergeBranch', stream).map do |bytes|
      (requests << { apply: true }).close unless requests.closed?
      Gitaly::UserMergeBranchResponse.decode(bytes)
    end.last.branch_update.commit_id
  ensure
    requests.close
  end

  def record(name)
    yield.tap { |id| File.write('outcomes', "#{name} OK #{id}\n", mode: 'a') }
  rescue GRPC::BadStatus => e
    status = e.is_a?(GRPC::Internal) && e.details.include?('outcome unknown') ? 'Unsure' : e.class.name.delete_prefix('GRPC::')
    File.write('outcomes', "#{name} #{status} #{e.details.b.tr("\n", ' ')}\n", mode: 'a')
    nil
  end
end

def wait_for_each(writers)
  goals = writers.map { |writer| writer.acknowledged + ACKNOWLEDGED_AT_LEAST }
  patience = Time.now + 120
  sleep 0.01 until writers.zip(goals).all? { |writer, goal| writer.acknowledged >= goal } || (Time.now > patience && raise('a writer is stuck'))
end

# Each port has two writers, which race for one branch. The process `victim` is killed among their writes.
def storm(round, victim, *ports)
  running = true
  writers = {}
  ports.each_with_index do |port, index|
    rivals = %i[commit_once merge_once].to_h { |act| [act, Writer.new(port, 'project.git', "line-#{index}")] }
    rivals.each do |act, writer|
      writers[writer] = Thread.new do
        (1..).each do |count|
          sleep 0.01 while running && writer.acknowledged > rivals.values.map(&:acknowledged).min + LEAD_MAX
          break unless running

          writer.send(act, "#{act}-#{round}-#{index}-#{count}")
          sleep(rand / 5)
        end
      end
    end
  end
  wait_for_each(writers.keys)
  Process.kill('KILL', victim.to_i)
  wait_for_each(writers.keys)
  running = false
  writers.each_value(&:join)
end

def each_once(name, *ports)
  ports.map { |port| Thread.new { Writer.new(port, 'project.git', 'main').commit_once("#{name}-#{port}") } }.each(&:join)
end

def one(port, path, name) = puts(Writer.new(port, path, 'main').commit(name))

# Compares the outcomes with a clone, and prints the commits that have landed.
def judge(clone)
  landed = Open3.capture2('git', '-C', clone, 'log', '--all', '--format=%s %H').first.lines.map(&:split).group_by(&:first)
  File.foreach('outcomes') do |line|
    name, status, id = line.split
    ids = landed.fetch(name, []).map(&:last)
    check(line.chomp) do
      same ids, { 'OK' => [id], 'Unsure' => ids.first(1) }.fetch(status, [])
      raise 'an unexpected status' unless %w[OK Unsure Unavailable FailedPrecondition].include?(status)
    end
    puts ids
  end
end

send(*ARGV)
