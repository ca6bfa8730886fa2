/** The methods that publish text as it is. A backend with declared channels would encode it as JSON. */
export function rawOf<Methods extends object>(
  backend: Methods | { readonly raw: Methods },
): Methods {
  const { raw } = Object(backend) as { readonly raw?: Methods }
  return raw && 'tokenRoute' in Object(raw) ? raw : (backend as Methods)
}
