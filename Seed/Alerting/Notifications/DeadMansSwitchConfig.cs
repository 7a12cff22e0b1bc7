using ClusterMonitor.Seed.Alerting.Notifications.Channels;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications;

/// <summary>Configures the heartbeat sent to an external monitoring service, which raises an alert when the heartbeats stop.</summary>
internal sealed record DeadMansSwitchConfig(EndpointUrl Url, TimeSpan Interval, TlsTrustOptions Tls, ChannelDependencies Dependencies)
{
    public const string Key = "heartbeat";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Parses the <c>heartbeat { url = …, every = 1m }</c> block. Returns null if the block is absent.</summary>
    /// <exception cref="HoconException">The block is malformed.</exception>
    public static DeadMansSwitchConfig? Read(HoconValue? block, ChannelDependencies dependencies)
    {
        if (block is null or HoconScalar { IsNull: true })
        {
            return null;
        }

        if (block is not HoconObject keys)
        {
            throw new HoconException(block.Origin, $"{Key} must be an object, not {block.Kind}; use {Key} {{ url = \"https://…\" }}");
        }

        var fields = new ReceiverConfigReader(Key, keys, Key);
        var config = new DeadMansSwitchConfig(
            fields.GetUrl("url"),
            fields.GetDuration("every", TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(5), TimeSpan.FromDays(1)),
            fields.ReadTlsTrust(),
            dependencies);
        fields.RejectUnknownKeys();
        return config;
    }

    /// <summary>Sends one heartbeat. Returns null on success, or the error message with secrets redacted.</summary>
    public async Task<string?> SendAsync()
    {
        var redactor = new SecretRedactor(Dependencies.GetEnvironmentVariable);
        using var timeout = new CancellationTokenSource(RequestTimeout, Dependencies.Clock);
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, Url.Resolve(redactor));
            request.Headers.UserAgent.ParseAdd("ClusterMonitor");
            var delivery =
                await HttpNotificationSender.SendAsync(request, HttpServiceDescriptor.Generic, Tls, Dependencies, redactor, timeout.Token)
                    .ConfigureAwait(false);
            return delivery.Outcome == DeliveryOutcome.Delivered
                ? null
                : Formatting.TextSanitizer.ToSingleLine(redactor.Scrub(delivery.Reason), 300);
        }
        catch (OperationCanceledException)
        {
            return $"timed out after {RequestTimeout.TotalSeconds}s";
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SecretException)
        {
            return Formatting.TextSanitizer.ToSingleLine(redactor.Scrub(e.GetBaseException().Message), 300);
        }
    }
}
