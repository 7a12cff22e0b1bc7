using ClusterMonitor.Seed.Alerting.Notifications.Channels;

namespace ClusterMonitor.Seed.Tests.Alerting.Notifications;

/// <summary>Verifies how the documented responses of webhook, chat, push and on-call services map to delivery outcomes.</summary>
public sealed class HttpChannelResponseTests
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

    private static readonly ChannelDependencies Dependencies = NotificationTestData.CreateDependencies(("TOKEN", "s3cret"));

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
    [InlineData(Twilio, 400, """{"code":21408,"message":"no","status":400}""", true)]
    [InlineData(Twilio, 401, """{"code":20003,"message":"no","status":401}""", false)]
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
    public async Task Payload_errors_concern_one_message_and_config_errors_concern_all(
        string type, int status, string responseBody, bool isRejected)
    {
        await using var server = FakeHttpServer.WithResponse($"{status} No", responseBody);

        var delivery = await NotificationTestData.TrySendAsync($"type = {type}, url = \"{server.Url}\"", Dependencies);

        Assert.Equal(isRejected ? DeliveryOutcome.Rejected : DeliveryOutcome.Retry, delivery.Outcome);
        Assert.DoesNotContain("s3cret", delivery.Reason, StringComparison.Ordinal);
        Assert.False(delivery.MayHaveArrived);
        Assert.Single(server.Requests);
    }

    [Theory]
    [InlineData("webhook", "413 Content Too Large\r\nRetry-After: 30", "", 30.0)]
    [InlineData("webhook", "429 No\r\nRetry-After: 90", "", 90.0)]
    [InlineData("webhook", "429 No\r\nDate: Sat, 21 Nov 2026 20:00:00 GMT\r\nRetry-After: Sat, 21 Nov 2026 20:01:30 GMT", "", 90.0)]
    [InlineData("webhook", "429 No\r\nDate: Sat, 21 Nov 2026 20:00:00 GMT\r\nRetry-After: Sat, 21 Nov 2026 23:01:30 GMT", "", 3_600.0)]
    [InlineData(Discord, "429 No", """{"message":"You are being rate limited.","retry_after":64.5,"global":false}""", 64.5)]
    [InlineData(Discord, "429 No\r\nRetry-After: 500", """{"retry_after":0.5}""", 0.5)]
    [InlineData(Discord, "429 No", """{"retry_after":1e9}""", 3_600.0)]
    [InlineData(Matrix, "429 No", """{"errcode":"M_LIMIT_EXCEEDED","error":"Too many requests","retry_after_ms":2500}""", 2.5)]
    [InlineData(Matrix, "429 No", """{"errcode":"M_LIMIT_EXCEEDED","error":"Too many requests","retry_after_ms":1e300}""", null)]
    public async Task Reads_the_retry_delay_from_the_response(string type, string status, string responseBody, double? seconds)
    {
        await using var server = FakeHttpServer.WithResponse(status, responseBody);

        var delivery = await NotificationTestData.TrySendAsync($"type = {type}, url = \"{server.Url}\"", Dependencies);

        Assert.Equal((DeliveryOutcome.Retry, seconds), (delivery.Outcome, delivery.RetryAfter?.TotalSeconds));
    }

    [Theory]
    [InlineData("MGMT", "From")]
    [InlineData("MG0123456789abcdef0123456789abcdef", "MessagingServiceSid")]
    public void Twilio_sender_is_a_messaging_service_only_when_it_has_the_SID_format(string from, string field)
    {
        var channel = (TwilioChannel)NotificationTestData.ParseReceiver($"type = {Twilio}, from = \"{from}\"").Channel;

        Assert.Equal(from, channel.CreateFormFields(NotificationTestData.Create(), "+1").Single(f => f.Key == field).Value);
    }

    [Theory]
    [InlineData("type = webhook, format = slack", false)]
    [InlineData("type = webhook, format = mattermost", false)]
    [InlineData("type = ntfy, topic = ops", false)]
    [InlineData("type = webhook", true)]
    public async Task HTML_response_with_status_200_counts_as_delivered_only_for_generic_webhooks(string config, bool isDelivered)
    {
        await using var server = FakeHttpServer.WithResponse("200 OK", "\r\n<!DOCTYPE html><title>Sign in</title>");

        var delivery = await NotificationTestData.TrySendAsync($"{config}, url = \"{server.Url}\"");

        Assert.Equal(isDelivered ? DeliveryOutcome.Delivered : DeliveryOutcome.Retry, delivery.Outcome);
    }

    [Fact]
    public async Task Telegram_follows_a_group_that_has_become_a_supergroup()
    {
        await using var server = new FakeHttpServer((request, _) => request.Json.GetProperty("chat_id").GetString() == "-42"
            ? ("400 Bad Request", """{"ok":false,"description":"group chat was upgraded","parameters":{"migrate_to_chat_id":-10042}}""")
            : ("200 OK", """{"ok":true}"""));

        var delivery = await NotificationTestData.TrySendAsync(
            $"type = telegram, chat = \"-42\", token = \"env:TOKEN\", url = \"{server.Url}\"", Dependencies);

        Assert.Equal(DeliveryResult.Delivered("the group has become a supergroup; set chat = -10042"), delivery);
        Assert.Equal("-10042", server.Requests[^1].Json.GetProperty("chat_id").GetString());
    }

    [Fact]
    public async Task Redirect_error_includes_the_target_host_but_not_the_secret()
    {
        await using var server = FakeHttpServer.WithResponse("308 Moved\r\nLocation: https://new.example.org/hooks/k8hr3secret9hook4id5");
        var dependencies = NotificationTestData.CreateDependencies(("HOOK", $"{server.Url}/hooks/k8hr3secret9hook4id5"));

        var delivery = await NotificationTestData.TrySendAsync("type = webhook, url = \"env:HOOK\"", dependencies);

        Assert.Equal(DeliveryOutcome.Retry, delivery.Outcome);
        Assert.Contains("redirect to https://new.example.org/", delivery.Reason, StringComparison.Ordinal);
        Assert.DoesNotContain("k8hr3", delivery.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Idempotency_key_is_encoded_as_a_structured_header_string()
    {
        await using var server = FakeHttpServer.WithResponse("200 OK");

        await NotificationTestData.TrySendAsync(
            $"type = webhook, url = \"{server.Url}\"", notification: NotificationTestData.Create("a\"b\\c ü"));

        Assert.Equal("\"a\\\"b\\\\c %C3%BC\"", Assert.Single(server.Requests).Headers["Idempotency-Key"]);
    }
}
