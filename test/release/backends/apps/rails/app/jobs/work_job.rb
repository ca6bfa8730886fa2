class WorkJob < ApplicationJob
  def perform(task)
    20.step(100, 20) do |percent|
      sleep 0.4
      task.update!(percent: percent)
    end
  end
end
