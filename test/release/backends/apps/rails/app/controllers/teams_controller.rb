class TeamsController < ApplicationController
  before_action :find_team

  def remove
    @team.memberships.where(user_id: params[:user_id]).destroy_all
    redirect_to @team
  end
end
