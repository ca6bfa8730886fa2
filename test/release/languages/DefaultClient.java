import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;

/** Subscribes and publishes with a default HttpClient, and prints what it gets. Arguments: the server's URL and a token. */
class DefaultClient {
  public static void main(String[] args) throws Exception {
    var client = HttpClient.newHttpClient();
    var request = HttpRequest.newBuilder().header("Authorization", "Bearer " + args[1]);
    var events = client.send(request.uri(URI.create(args[0] + "/events?channel=a")).build(), BodyHandlers.ofLines());
    request.uri(URI.create(args[0] + "/publish/a"));
    for (var payload : new String[] {"one", "two"}) {
      System.out.println(client.send(request.POST(BodyPublishers.ofString(payload)).build(), BodyHandlers.ofString()).body());
    }
    events.body().filter(line -> line.contains("payload")).limit(2).forEach(System.out::println);
    System.exit(0);
  }
}
