# Gives Sidekiq two jobs. Each waits for the file job.finish, and then counts in Redis.
$stdout.sync = true

class CountingJob
  include Sidekiq::Worker

  def perform(number)
    puts "job #{number} has begun"
    sleep 0.02 until File.exist?("job.finish")
    puts "job #{number} counted #{Sidekiq.redis { |redis| redis.incr("count") }}"
  end
end

Sidekiq.configure_server do |config|
  config.on(:startup) { [1, 2].each { |number| CountingJob.perform_async(number) } }
  config.on(:quiet) { puts "Sidekiq is quiet" }
end
