import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeJwt } from 'jose'
import { describe, expect, test } from 'vitest'
import { ENV, expectMember, folderOf, PAGE, tokenOf } from '../../support/minting-page.ts'
import { MINTING_SECRET } from '../../support/minting.ts'
import { run } from '../../support/packaged.ts'
import { ROOT } from '../../support/process.ts'

const PYTHON = '/usr/bin/python3'
const GO_PATH = '/usr/share/gocode'

const JARS = [
  ...['aop', 'beans', 'context', 'core', 'expression', 'test', 'web', 'web.servlet'].map(
    (part) => `spring3-${part}`,
  ),
  ...['commons-logging', 'jose4j', 'servlet-api', 'slf4j-api'],
].map((name) => `/usr/share/java/${name}.jar`)

describe('docs/minting.md', { timeout: 60_000 }, () => {
  test('has a script that needs only the standard library of Python', async () => {
    const [, script = ''] =
      /^```python\n(.*?)^```$/ms.exec(readFileSync(join(ROOT, PAGE), 'utf8')) ?? []
    const folder = folderOf([], { 'mint.py': script, 'jwt-secret': `${MINTING_SECRET}\n` })
    const token = await tokenOf(folder, PYTHON, 'mint.py')
    await expectMember(token)
    expect(decodeJwt(token)).toMatchObject({ respcast: { channels: ['room:7'] } })
  })

  test('has a view of Django', async () => {
    const folder = folderOf(['views.py'], {
      'ask.py': `
from types import SimpleNamespace
from django.conf import settings
settings.configure()
import django
django.setup()
from django.test import RequestFactory
from views import token

def ask(authenticated, method='post'):
    request = getattr(RequestFactory(), method)('/token')
    request.user = SimpleNamespace(pk=42, is_authenticated=authenticated)
    return token(request)

assert ask(False).status_code == 401
assert ask(True, 'get').status_code == 405
assert 'no-store' in ask(True)['Cache-Control']
print(ask(True).content.decode())
`,
    })
    await expectMember(await tokenOf(folder, PYTHON, 'ask.py'))
  })

  test('has a controller of Rails', async () => {
    const blocks = ['app/models/respcast_token.rb', 'app/controllers/tokens_controller.rb']
    const folder = folderOf(blocks, {
      'ask.rb': `
User = Struct.new(:id)
Response = Struct.new(:headers)
class ApplicationController
  attr_accessor :current_user
  def response = (@response ||= Response.new({}))
  def head(status) = status
  def render(plain:) = plain
end
require './app/models/respcast_token'
require './app/controllers/tokens_controller'
raise 'strangers get one' unless TokensController.new.create == :unauthorized
controller = TokensController.new
controller.current_user = User.new(42)
puts controller.create
raise 'it is kept' unless controller.response.headers['Cache-Control'] == 'no-store'
`,
    })
    await expectMember(await tokenOf(folder, 'ruby', 'ask.rb'))
  })

  test('has a route of Laravel', async () => {
    const folder = folderOf(['app/Support/RespcastToken.php', 'routes/web.php'], {
      'ask.php': `<?php
namespace Illuminate\\Http {
  final class Request { public function user() { return (object) ['id' => 42]; } }
}
namespace Illuminate\\Support\\Facades {
  final class Route {
    public static function post(string $path, \\Closure $handler) {
      if ($path !== '/token') throw new \\Exception($path);
      [$token, $status, $headers] = $handler(new \\Illuminate\\Http\\Request());
      if ($status !== 200 || $headers['Cache-Control'] !== 'no-store') throw new \\Exception('it is kept');
      echo $token;
      return new self();
    }
    public function middleware(string $name) { if ($name !== 'auth') throw new \\Exception($name); }
  }
}
namespace {
  function config(string $name) { return $name === 'services.respcast.secret' ? getenv('RESPCAST_JWT_SECRET') : null; }
  function response(...$parts) { return $parts; }
  require './app/Support/RespcastToken.php';
  require './routes/web.php';
}
`,
    })
    await expectMember(await tokenOf(folder, 'php', 'ask.php'))
  })

  test('has a controller of Spring', async ({ skip }) => {
    skip(
      !JARS.every((jar) => existsSync(jar)),
      'needs Spring MVC and jose4j; Debian 12 has no jose4j',
    )
    const folder = folderOf(['TokenController.java'], {
      'Ask.java': `
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.*;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;

class Ask {
  public static void main(String[] args) throws Exception {
    var beans = new AnnotationConfigApplicationContext(TokenController.class);
    var mvc = MockMvcBuilders.standaloneSetup(beans.getBean(TokenController.class)).build();
    assert mvc.perform(post("/token")).andReturn().getResponse().getStatus() == 401;
    assert mvc.perform(get("/token").principal(() -> "42")).andReturn().getResponse().getStatus() == 405;
    var answer = mvc.perform(post("/token").principal(() -> "42")).andReturn().getResponse();
    assert "no-store".equals(answer.getHeader("Cache-Control"));
    System.out.println(answer.getContentAsString());
  }
}
`,
    })
    const path = ['-cp', ['.', ...JARS].join(':')]
    await run(folder, 'javac', [...path, '-parameters', 'Ask.java', 'TokenController.java'])
    await expectMember(await tokenOf(folder, 'java', ...path, '-ea', 'Ask'))
  })

  test('has a handler of Go', async () => {
    const folder = folderOf(['token.go'], {
      'main.go': `package main
import ("fmt"; "net/http"; "net/http/httptest")
func userID(r *http.Request) string { return r.Header.Get("User") }
func main() {
	request := httptest.NewRequest("POST", "/token", nil)
	stranger := httptest.NewRecorder()
	token(stranger, request)
	if stranger.Code != 401 { panic(stranger.Code) }
	request.Header.Set("User", "42")
	answer := httptest.NewRecorder()
	token(answer, request)
	if answer.Header().Get("Cache-Control") != "no-store" { panic("it is kept") }
	fmt.Println(answer.Body.String())
}
`,
    })
    const env = { ...ENV, GO111MODULE: 'off', GOPATH: GO_PATH, GOCACHE: join(folder, 'cache') }
    const { stdout } = await run(folder, 'go', ['run', '.'], env)
    await expectMember(stdout.trim())
  })
})
