using ClusterMonitor.Seed.Alerts.Notify.Channels;

namespace ClusterMonitor.Seed.Tests.Alerts.Notify;

/// <summary>What the answers of webhooks, chats, push services and on-call services mean for a message, by their documentation.</summary>
public sealed class HttpAnswerTests
{
    private const string Mattermost = "webhook, format = mattermost";
    private const string Slack = "webhook, format = slack";
    private const string Json = "webhook, format = json";
    private const string Ntfy = "ntfy, topic = docs";
    private const string Discord = "discord";
    private const string Teams = "teams";
    private const string Matrix = "matrix, token = \"env:TOKEN\", room = \"!r:example.org\"";
    private const string Gotify = "gotify, token = \"env:TOKEN\"";
    private const string Pushover = "pushover, token = \"env:TOKEN\", user = \"env:TOKEN\"";
    private const string PagerDuty = "pagerduty, key = \"env:TOKEN\"";
    private const string Opsgenie = "opsgenie, key = \"env:TOKEN\"";
    private const string Twilio = """
        twilio, account = ACaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, token = "env:TOKEN", to = ["+4930123456", "+493099"], from = "+15005550006"
        """;

    private static readonly ChannelDependencies World = Pages.World(("TOKEN", "s3cret"));

    [Theory]
    [InlineData(Mattermost, 400, """{"id":"web.incoming_webhook.invalid.app_error","message":"Invalid webhook"}""", false)]
    [InlineData(Mattermost, 400, """{"id":"web.incoming_webhook.general.app_error","message":"Failed"}""", false)]
    [InlineData(Mattermost, 400, """{"id":"web.incoming_webhook.parse.app_error","message":"Unable to parse"}""", true)]
    [InlineData(Mattermost, 400, "<html>400 Bad Request</html>", false)]
    [InlineData(Slack, 400, "user_not_found", false)]
    [InlineData(Slack, 400, "invalid_payload", true)]
    [InlineData(Json, 400, "no such field", true)]
    [InlineData(Json, 400, "Client sent an HTTP request to an HTTPS server.", false)]
    [InlineData(Json, 400, "<center>The plain HTTP request was sent to HTTPS port</center>", false)]
    [InlineData(Twilio, 400, """{"code":21606,"message":"no","status":400}""", false)]
    [InlineData(Twilio, 400, """{"code":21659,"message":"no","status":400}""", false)]
    [InlineData(Twilio, 400, """{"code":21408,"message":"no","status":400}""", false)]
    [InlineData(Twilio, 400, """{"code":21617,"message":"no","status":400}""", true)]
    [InlineData(Twilio, 400, """{"code":21610,"message":"no","status":400}""", true)]
    [InlineData(Ntfy, 400, """{"code":40010,"http":400,"error":"invalid request"}""", false)]
    [InlineData(Ntfy, 400, """{"code":40011,"http":400,"error":"invalid request"}""", true)]
    [InlineData(Discord, 400, """{"message":"Invalid Form Body","code":50035,"errors":{}}""", true)]
    [InlineData(Discord, 400, """{"message":"Webhooks posted to forum channels must have a thread_id","code":220001}""", false)]
    [InlineData(Discord, 404, """{"message":"Unknown Webhook","code":10015}""", false)]
    [InlineData(Teams, 413, "", true)]
    [InlineData(Teams, 404, """{"error":{"code":"WorkflowNotFound","message":"The workflow could not be found."}}""", false)]
    [InlineData(Matrix, 413, """{"errcode":"M_TOO_LARGE","error":"event too large"}""", true)]
    [InlineData(Matrix, 400, """{"errcode":"M_INVALID_PARAM","error":"no such room"}""", false)]
    [InlineData(Matrix, 403, """{"errcode":"M_FORBIDDEN","error":"User is not in the room"}""", false)]
    [InlineData(Gotify, 400, """{"error":"Bad Request","errorCode":400,"errorDescription":"appid is required"}""", false)]
    [InlineData(Gotify, 400, "Client sent an HTTP request to an HTTPS server.", false)]
    [InlineData(Gotify, 413, "", true)]
    [InlineData(Gotify, 401, """{"error":"Unauthorized","errorCode":401,"errorDescription":"you need a valid token"}""", false)]
    [InlineData(Pushover, 400, """{"message":"cannot be blank","errors":["message cannot be blank"],"status":0}""", true)]
    [InlineData(Pushover, 400, """{"user":"invalid","errors":["user identifier is invalid"],"status":0}""", false)]
    [InlineData(Pushover, 429, """{"errors":["application has exceeded its monthly quota"],"status":0}""", false)]
    [InlineData(PagerDuty, 400, """{"status":"invalid event","errors":["'payload.summary' is missing or blank"]}""", true)]
    [InlineData(PagerDuty, 400, """{"status":"invalid event","errors":["Invalid routing key"]}""", false)]
    [InlineData(PagerDuty, 429, "", false)]
    [InlineData(Opsgenie, 422, """{"message":"Request body is not processable."}""", true)]
    [InlineData(Opsgenie, 403, """{"message":"Could not authenticate"}""", false)]
    [InlineData(Opsgenie, 429, """{"message":"You are making too many requests!"}""", false)]
    public async Task A_refused_message_ends_and_refused_settings_are_tried_again(string type, int status, string answer, bool ends)
    {
        await using var server = HttpDouble.Always($"{status} No", answer);

        var delivery = await Pages.TryAsync($"type = {type}, url = \"{server.Url}\"", World);

        Assert.Equal(ends ? DeliveryOutcome.Rejected : DeliveryOutcome.Retry, delivery.Outcome);
        Assert.DoesNotContain("s3cret", delivery.Why, StringComparison.Ordinal);
        Assert.Equal(type == Twilio ? 2 : 1, server.Seen.Count); // the second number is not kept from it by the first
    }

    [Theory]
    [InlineData("webhook", "413 Content Too Large\r\nRetry-After: 30", "", 30.0)]
    [InlineData("webhook", "429 No\r\nRetry-After: 90", "", 90.0)]
    [InlineData("webhook", "429 No\r\nDate: Sat, 21 Nov 2026 20:00:00 GMT\r\nRetry-After: Sat, 21 Nov 2026 20:01:30 GMT", "", 90.0)]
    [InlineData("webhook", "429 No\r\nDate: Sat, 21 Nov 2026 20:00:00 GMT\r\nRetry-After: Sat, 21 Nov 2026 23:01:30 GMT", "", 3_600.0)]
    [InlineData(Discord, "429 No", """{"message":"You are being rate limited.","retry_after":64.5,"global":false}""", 64.5)]
    [InlineData(Discord, "429 No", """{"retry_after":1e9}""", 3_600.0)]
    [InlineData(Matrix, "429 No", """{"errcode":"M_LIMIT_EXCEEDED","error":"Too many requests","retry_after_ms":2500}""", 2.5)]
    [InlineData(Matrix, "429 No", """{"errcode":"M_LIMIT_EXCEEDED","error":"Too many requests","retry_after_ms":1e300}""", null)]
    public async Task A_busy_service_says_when_to_come_again(string type, string status, string answer, double? seconds)
    {
        await using var server = HttpDouble.Always(status, answer);

        var delivery = await Pages.TryAsync($"type = {type}, url = \"{server.Url}\"", World);

        Assert.Equal((DeliveryOutcome.Retry, seconds), (delivery.Outcome, delivery.NotBefore?.TotalSeconds));
    }

    [Theory]
    [InlineData("MGMT", "From")]
    [InlineData("MG0123456789abcdef0123456789abcdef", "MessagingServiceSid")]
    public void A_sender_is_a_messaging_service_only_by_the_form_of_its_name(string from, string field)
    {
        var channel = (TwilioChannel)Pages.Receiver($"type = {Twilio}, from = \"{from}\"").Channel;

        Assert.Equal(from, channel.Form(Pages.Of(), "+1").Single(f => f.Key == field).Value);
    }

    [Theory]
    [InlineData("type = webhook, format = slack", false)]
    [InlineData("type = webhook, format = mattermost", false)]
    [InlineData("type = ntfy, topic = ops", false)]
    [InlineData("type = webhook", true)]
    public async Task A_login_page_with_status_200_is_no_chat_that_took_the_message(string block, bool delivered)
    {
        await using var server = HttpDouble.Always("200 OK", "\r\n<!DOCTYPE html><title>Sign in</title>");

        var delivery = await Pages.TryAsync($"{block}, url = \"{server.Url}\"");

        Assert.Equal(delivered ? DeliveryOutcome.Delivered : DeliveryOutcome.Retry, delivery.Outcome);
    }

    [Fact]
    public async Task A_redirect_is_told_with_where_it_leads_and_without_the_key()
    {
        await using var server = HttpDouble.Always("308 Moved\r\nLocation: https://new.example.org/hooks/k8hr3secret9hook4id5");
        var world = Pages.World(("HOOK", $"{server.Url}/hooks/k8hr3secret9hook4id5"));

        var delivery = await Pages.TryAsync("type = webhook, url = \"env:HOOK\"", world);

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Contains("redirect to https://new.example.org/", delivery.Why, StringComparison.Ordinal);
        Assert.DoesNotContain("k8hr3", delivery.Why, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_is_a_string_of_a_structured_header_whatever_is_in_it()
    {
        await using var server = HttpDouble.Always("200 OK");

        await Pages.TryAsync($"type = webhook, url = \"{server.Url}\"", notification: Pages.Of("a\"b\\c ü"));

        Assert.Equal("\"a\\\"b\\\\c %C3%BC\"", Assert.Single(server.Seen).Headers["Idempotency-Key"]);
    }
}
