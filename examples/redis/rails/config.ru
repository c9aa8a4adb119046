# Rails with its sessions in Redis, or in sessnode. To run it:
#	REDIS_URL=redis://127.0.0.1:6379 puma --environment production --bind tcp://127.0.0.1:8080
require "action_controller/railtie"

class Shop < Rails::Application
  sessions = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: ENV["REDIS_URL"], read_timeout: 5, write_timeout: 5, reconnect_attempts: 3)
  def sessions.failsafe(*, **) = yield # Otherwise Rails takes an error of the store for a logout.
  config.session_store :cache_store, key: "_shop", cache: sessions
  config.secret_key_base = "a secret"
  config.eager_load = true
  config.logger = Logger.new($stderr)
  config.log_level = :warn
  routes.append { root "pages#show"; %w[login count logout].each { |name| post name, to: "pages##{name}" } }
end
class PagesController < ActionController::Base
  def show = render(plain: session[:user] ? "#{session[:user]} #{session[:count]}" : "nobody")
  def login
    reset_session
    session.update(user: params[:user], count: 0)
    show
  end
  def count
    sleep 0.05 if session[:user] # the page's own work
    session[:count] += 1 if session[:user]
    show
  end
  def logout
    reset_session
    show
  end
end
run Shop.initialize!
