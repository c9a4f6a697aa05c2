# Jobs of Sidekiq, which finds its Redis in REDIS_URL. A thread serves the same routes as nest.mjs.
require "socket"

class Mail
  include Sidekiq::Worker
  sidekiq_options retry: false

  def perform(id)
    note("start", id)
    sleep 10
    Sidekiq.redis { |redis| redis.sadd?("done", id) }
    note("end", id)
  end

  def note(event, id)
    File.write("jobs.log", "#{event} #{id} #{ENV["PORT"]}\n", mode: "a")
  end
end

def answer(path)
  _, route, id = path.split("/")
  case route
  when "pid" then Process.pid
  when "writes" then Sidekiq.redis { |redis| redis.sadd?("written", id) }
  when "jobs" then Mail.perform_async(id)
  else Sidekiq.redis(&:ping)
  end
end

Sidekiq.on(:startup) do
  server = TCPServer.new("127.0.0.1", Integer(ENV["PORT"]))
  Thread.new do
    loop do
      Thread.new(server.accept) do |socket|
        head = socket.gets("\r\n\r\n")
        socket.write("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n#{answer(head.split[1])}") if head
      ensure
        socket.close
      end
    end
  end
end
