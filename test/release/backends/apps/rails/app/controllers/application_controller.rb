class ApplicationController < ActionController::Base
  GUIDE
  helper_method :current_user

  private

  def current_user = User.find_by(id: session[:user_id])

  def find_team
    return redirect_to "/login" unless current_user

    @team = current_user.teams.find(params[:team_id] || params[:id])
  end
end
