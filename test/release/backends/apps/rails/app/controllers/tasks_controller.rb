class TasksController < ApplicationController
  before_action :find_team

  def index
    render formats: %i[turbo_stream html], layout: false
  end

  def create
    WorkJob.perform_later(@team.tasks.create!(title: params[:title]))
    head :no_content
  end
end
