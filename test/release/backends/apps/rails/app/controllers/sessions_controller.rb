class SessionsController < ApplicationController
  def create
    reset_session
    session[:user_id] = User.find_by!(name: params[:username]).id
    redirect_to "/teams/1"
  end

  def destroy
    RecheckJob.perform_later(current_user.id)
    reset_session
    redirect_to "/login"
  end
end
