# Rails with Action Cable and a Redis cache, both with their default timeouts.
require "rails"
require "action_controller/railtie"
require "action_cable/engine"

def note(event, detail)
  File.write("events.log", "#{(Time.now.to_f * 1000).round} #{ENV["PORT"]} #{event} #{detail}\n", mode: "a")
end

class Shop < Rails::Application
  config.root = Dir.pwd
  config.eager_load = false
  config.secret_key_base = SecureRandom.hex(32)
  config.logger = Logger.new($stdout)
  config.log_level = :warn
  on_error = ->(method:, returning:, exception:) { note("error", exception.class) }
  config.cache_store = :redis_cache_store, { url: ENV["REDIS_URL"], error_handler: on_error }
  routes.append do
    get "/health", to: "visits#health"
    get "/visit", to: "visits#create"
  end
end

Shop.initialize!

class VisitsController < ActionController::API
  # It waits for the Celery worker beside it.
  def health
    sleep 0.1 until File.exist?("celery-#{Process.ppid}.ready")
    head :ok
  end

  def create
    Rails.cache.fetch("page") { SecureRandom.hex(25_000) }
    ActionCable.server.broadcast("visits", { count: Rails.cache.increment("visits") })
    head :ok
  end
end

ActionCable.server.config.cable = { "adapter" => "redis", "url" => ENV["REDIS_URL"] }.with_indifferent_access
ActionCable.server.pubsub.subscribe("visits", ->(message) { note("broadcast", message) })

run Shop
