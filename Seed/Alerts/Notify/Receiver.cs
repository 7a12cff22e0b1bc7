using System.Net.Sockets;
using System.Security.Authentication;
using ClusterMonitor.Seed.Alerts.Notify.Words;

namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>A named way to reach somebody, as the operator wrote it.</summary>
/// <param name="Definition">Its block in plain HOCON, and when its secrets were written; one that reads the same is the same
/// receiver.</param>
/// <param name="Patience">For one attempt; infinite when the channel keeps time itself.</param>
internal sealed record Receiver(string Name, string Definition, IChannel Channel, TimeSpan Patience)
{
    private const int LongestReason = 300;
    private static readonly TimeSpan Late = TimeSpan.FromMinutes(5);

    public ImmutableArray<string> SecretFiles { get; init; } = [];

    /// <summary>Whether nobody may read what its server answers.</summary>
    public bool IsRestricted { get; init; }

    /// <summary>One attempt. Whatever goes wrong is an outcome: one line, without secrets, nothing that a terminal would obey.</summary>
    public async Task<Delivery> TryAsync(Notification notification, ChannelDependencies needs)
    {
        var vault = new SecretRedactor(needs.Environment);
        using var patience = new CancellationTokenSource(Patience, needs.Clock);

        // An id means something only where it was given, and the receiver may lead somewhere else by now.
        var here = $"{Channel.Where}: ";
        var sent = notification with
        {
            IsLate = needs.Clock.GetUtcNow() - notification.At > Late,
            FirstMessage = notification.FirstMessage.StartsWith(here, StringComparison.Ordinal)
                ? notification.FirstMessage[here.Length..]
                : "",
        };
        Delivery delivery;
        try
        {
            delivery = await Channel.SendAsync(sent, vault, patience.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            delivery = Delivery.Retry($"no answer within {Patience.TotalSeconds:0.#} s");
        }
        catch (Exception e)
        {
            // All exceptions: a notification must not be lost by an unforeseen error. It is reported as the receiver's fault.
            delivery = Delivery.Retry(Reason(e));
        }

        var why = (IsRestricted ? delivery.Status : null) ?? delivery.Why;
        return delivery with
        {
            Why = TextSanitizer.Line(vault.Scrub(why), LongestReason),
            MessageId = delivery.MessageId.Length == 0 ? "" : here + delivery.MessageId,
        };
    }

    /// <summary>The innermost cause is the clearest: "Connection refused" rather than "an error occurred".</summary>
    public static string Reason(Exception e) => e switch
    {
        { InnerException: SocketException or AuthenticationException or IOException } => Reason(e.InnerException),
        SocketException or AuthenticationException or IOException or SecretException or HttpRequestException => e.Message,
        _ => $"{e.GetType().Name}: {e.Message}",
    };
}
