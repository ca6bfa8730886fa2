root to: redirect("/teams/1")
resources :teams, only: :show do
  resources :tasks, only: %i[index create]
  post "remove/:user_id", to: "teams#remove"
end
