Rails.application.routes.draw do
  post "token", to: "tokens#create"
  get "login", to: "sessions#new"
  post "login", to: "sessions#create"
  post "logout", to: "sessions#destroy"
  resources :teams, only: :show do
    resources :tasks, only: %i[index create]
    post "remove/:user_id", to: "teams#remove"
  end
end
