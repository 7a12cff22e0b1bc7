using System.Net.Sockets;
using System.Security.Authentication;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications;

/// <summary>A named notification destination from the rules file.</summary>
/// <param name="Definition">The normalized HOCON block and the timestamps of its secret files, used to detect changes.</param>
/// <param name="SendTimeout">The timeout for one attempt. Infinite if the channel handles timeouts itself.</param>
internal sealed record Receiver(string Name, string Definition, IChannel Channel, TimeSpan SendTimeout)
{
    private const int MaxReasonLength = 300;
    private const string MessageIdSeparator = ": ";
    private static readonly TimeSpan DelayThreshold = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(30);

    public ImmutableArray<string> SecretFiles { get; init; } = [];

    /// <summary>Whether server responses must be hidden from users.</summary>
    public bool IsRestricted { get; init; }

    public TimeZoneInfo Zone { get; init; } = TimeZoneInfo.Utc;

    /// <summary>Makes one attempt for each recipient and then disconnects. Used when a user is waiting for the result.</summary>
    public async Task<DeliverySummary> TrySendToAllAsync(Notification notification, ChannelDependencies dependencies)
    {
        var results = await Task.WhenAll(Channel.Recipients.Select(async recipient => new RecipientResult(
            recipient, await TrySendAsync(notification with { Recipient = recipient }, dependencies).ConfigureAwait(false))))
            .ConfigureAwait(false);
        await Channel.DisconnectAsync().ConfigureAwait(false);
        return new DeliverySummary([.. results], Channel.OnlyQueues);
    }

    /// <summary>
    /// Makes one delivery attempt for <see cref="Notification.Recipient"/>. Failures are returned as a one-line reason with secrets and
    /// control characters removed.
    /// </summary>
    /// <param name="interruption">Cancels the attempt, which is then handled like a timeout.</param>
    public async Task<DeliveryResult> TrySendAsync(
        Notification notification, ChannelDependencies dependencies, CancellationToken interruption = default)
    {
        var redactor = new SecretRedactor(dependencies.GetEnvironmentVariable);
        using var timeout = new CancellationTokenSource(SendTimeout, dependencies.Clock);
        using var registration = interruption.Register(timeout.Cancel);

        // A message ID is only valid at the destination that issued it, and the receiver may have been reconfigured since.
        var outgoing = NotificationTimeConverter.Convert(notification, Zone) with
        {
            IsDelayed = dependencies.Clock.GetUtcNow() - notification.Timestamp > DelayThreshold,
            FirstMessageId = ParseMessageId(notification.FirstMessageId, Channel.Destination)
                ?? ParseMessageId(notification.FirstMessageId, Channel.LegacyDestination)
                ?? "",
        };
        DeliveryResult delivery;
        try
        {
            var token = timeout.Token;
            var sending = Channel.LocalPath is { } path
                ? await GuardedFile.RunAsync(path, () => Channel.SendAsync(outgoing, redactor, token), token).ConfigureAwait(false)
                : Channel.SendAsync(outgoing, redactor, token);
            delivery = await sending.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // A channel returns its own result instead if it can determine that the message was not sent.
            var error = interruption.IsCancellationRequested ? "interrupted" : $"timed out after {SendTimeout.TotalSeconds:0.#}s";
            delivery = DeliveryResult.Retry(error) with { MayHaveArrived = true };
        }
        catch (Exception e)
        {
            // Catch all exceptions, so that an unexpected error causes a retry instead of a lost notification.
            delivery = DeliveryResult.Retry(GetErrorMessage(e)) with { Exception = e };
        }

        var reason = (IsRestricted ? delivery.RedactedReason : null) ?? delivery.Reason;
        return delivery with
        {
            Reason = Sanitize(reason),
            Suggestion = delivery.Suggestion is { } suggestion ? suggestion with { Problem = Sanitize(suggestion.Problem) } : null,
            MessageId = delivery.MessageId.Length == 0 ? "" : Channel.Destination + MessageIdSeparator + delivery.MessageId,
        };

        string Sanitize(string text) => TextSanitizer.ToSingleLine(redactor.Scrub(text), MaxReasonLength);
    }

    /// <summary>Returns a failed result if the network prevents a connection to the service; otherwise, null.</summary>
    public async Task<DeliveryResult?> ProbeAsync(ChannelDependencies dependencies)
    {
        var redactor = new SecretRedactor(dependencies.GetEnvironmentVariable);
        using var timeout = new CancellationTokenSource(SendTimeout > TimeSpan.Zero ? SendTimeout : ProbeTimeout, dependencies.Clock);
        try
        {
            await Channel.ProbeAsync(redactor, timeout.Token).ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException)
        {
            return DeliveryResult.ConnectTimeout with { IsProbeFailure = true };
        }
        catch (SocketException e)
        {
            var reason = TextSanitizer.ToSingleLine(redactor.Scrub(e.Message), MaxReasonLength);
            return DeliveryResult.Retry(reason) with { IsProbeFailure = true };
        }
        catch (Exception e) when (e is SecretException or IOException)
        {
            // The attempt reports a missing secret or a denied address.
            return null;
        }
    }

    /// <summary>Returns the message of the innermost network exception, which is more specific than the wrapper's message.</summary>
    public static string GetErrorMessage(Exception e) => e switch
    {
        { InnerException: SocketException or AuthenticationException or IOException } => GetErrorMessage(e.InnerException),
        SocketException or AuthenticationException or IOException or SecretException or HttpRequestException => e.Message,
        _ => $"{e.GetType().Name}: {e.Message}",
    };

    /// <summary>Returns the service's message ID, or null if the stored ID was not issued by the given destination.</summary>
    private static string? ParseMessageId(string storedId, string? destination) =>
        destination is not null && storedId.StartsWith(destination + MessageIdSeparator, StringComparison.Ordinal)
            ? storedId[(destination.Length + MessageIdSeparator.Length)..]
            : null;
}
