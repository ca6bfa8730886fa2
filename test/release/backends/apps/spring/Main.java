import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import javax.servlet.ServletException;
import javax.servlet.http.*;
import org.apache.catalina.startup.Tomcat;
import org.springframework.http.converter.json.MappingJackson2HttpMessageConverter;
import org.springframework.web.bind.annotation.*;
import org.springframework.web.context.support.AnnotationConfigWebApplicationContext;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.mvc.method.annotation.*;

class Teams {
    final Set<String> removed = ConcurrentHashMap.newKeySet();

    Set<String> channelsOf(String user) {
        return removed.contains(user) ? Set.of() : Set.of("team:1");
    }
}

/** In place of `@EnableWebMvc`, whose proxies do not work in Debian's Spring on Java 17. */
class JsonAdapter extends RequestMappingHandlerAdapter {
    JsonAdapter() {
        getMessageConverters().add(new MappingJackson2HttpMessageConverter());
    }
}

/** Hosts the manual's controller. The session is a cookie with the user's id, and the job queue is a loop. */
@RestController
public class Main {
    private final Teams teams;
    private final TokenController tokens;

    Main(Teams teams, TokenController tokens) {
        this.teams = teams;
        this.tokens = tokens;
    }

    @RequestMapping("/login/")
    void login(@RequestParam(name = "username", defaultValue = "") String name, HttpServletResponse response) {
        response.addHeader("Set-Cookie", "user=" + Map.of("ann", "1", "bob", "2").getOrDefault(name, "") + "; Path=/");
    }

    @PostMapping("/teams/1/remove/{user}/")
    void remove(@PathVariable("user") String user) {
        teams.removed.add(user);
        new Thread(() -> {
            while (!tried(user)) java.util.concurrent.locks.LockSupport.parkNanos(1_000_000_000);
        }).start();
    }

    private boolean tried(String user) {
        try {
            tokens.recheck(user);
            return true;
        } catch (Exception error) {
            return false;
        }
    }

    public static void main(String[] args) throws Exception {
        var beans = new AnnotationConfigWebApplicationContext();
        beans.register(RequestMappingHandlerMapping.class, JsonAdapter.class);
        beans.register(Teams.class, TokenController.class, Main.class);
        var servlet = new DispatcherServlet(beans) {
            @Override
            protected void service(HttpServletRequest request, HttpServletResponse response)
                    throws ServletException, java.io.IOException {
                var id = Objects.toString(request.getHeader("Cookie"), "").replace("user=", "");
                super.service(new HttpServletRequestWrapper(request) {
                    @Override
                    public java.security.Principal getUserPrincipal() {
                        return id.isEmpty() ? null : () -> id;
                    }
                }, response);
            }
        };
        var tomcat = new Tomcat();
        tomcat.setPort(Integer.parseInt(System.getenv("PORT")));
        tomcat.getConnector().setProperty("address", "127.0.0.1");
        var context = tomcat.addContext("", null);
        Tomcat.addServlet(context, "spring", servlet).setLoadOnStartup(1);
        context.addServletMappingDecoded("/", "spring");
        tomcat.start();
        tomcat.getServer().await();
    }
}
