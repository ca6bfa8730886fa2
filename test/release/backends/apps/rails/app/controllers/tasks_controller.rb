class TasksController < ApplicationController
  before_action { @team = Current.user.teams.find(params[:team_id]) }

  def index; end

  def create
    WorkJob.perform_later(@team.tasks.create!(title: params[:title]))
    head :no_content
  end
end
