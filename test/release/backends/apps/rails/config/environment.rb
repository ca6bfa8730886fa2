require "logger"
require "rails"
%w[active_record/railtie active_job/railtie action_controller/railtie action_cable/engine].each { require _1 }
require "jwt"
require "sidekiq"

# The gem turbo-rails would register this type. Debian has no package of it.
Mime::Type.register "text/vnd.turbo-stream.html", :turbo_stream

class Shop < Rails::Application
  config.load_defaults 6.1
  config.root = File.expand_path("..", __dir__)
  config.eager_load = config.cache_classes = true
  config.logger = Logger.new($stdout)
  config.public_file_server.enabled = true
  config.active_job.queue_adapter = :sidekiq
  config.cache_store = :redis_cache_store, { url: ENV.fetch("REDIS_URL") }
end

Sidekiq.options[:poll_interval_average] = 1
Rails.application.initialize!
