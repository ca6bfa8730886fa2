class TeamsController < ApplicationController
  before_action { @team = Current.user.teams.find(params[:team_id] || params[:id]) }

  def show; end

  def remove
    @team.memberships.where(user_id: params[:user_id]).destroy_all
    redirect_to @team
  end
end
