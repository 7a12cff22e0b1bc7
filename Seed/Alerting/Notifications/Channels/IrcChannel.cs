using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

/// <summary>
/// Sends notifications to an IRC channel or user over a connection cached by <see cref="IrcConnectionCache"/>. IRC has no deduplication, so
/// a retry after an unconfirmed delivery can produce a duplicate.
/// </summary>
internal sealed partial record IrcChannel(
    HostPort Server,
    TlsTrustOptions? Tls,
    string Nick,
    string Target,
    Secret? Password,
    string SaslUser,
    Secret? SaslPassword,
    Secret? NickServPassword,
    Secret? ChannelKey,
    int MaxLines,
    IrcConnectionCache ConnectionCache,
    TimeProvider Clock) : IChannel
{
    /// <summary>Leaves room for the server's prefix within the 512-byte line limit (RFC 2812, section 2.3).</summary>
    private const int MaxLineBytes = 400;

    /// <summary>The egress policy, or null if the receiver is unrestricted.</summary>
    public EgressPolicy? EgressPolicy { get; init; }

    public Action<string>? OnDelivered { get; init; }

    public string Destination => $"IRC {Target} at {Server}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies)
    {
        var useTls = fields.GetBoolean("tls", true);
        var trust = fields.ReadTlsTrust();
        var nick = fields.GetOptionalString("nick") is null
            ? "monitor"
            : fields.GetValidatedString(
                "nick", n => NicknameRegex().IsMatch(n) ? null : "must be a letter followed by up to 15 letters, digits, - or _");
        var user = fields.GetOptionalString("sasl-user");
        var saslPassword = user is null ? fields.GetOptionalSecret("sasl-password") : fields.GetSecret("sasl-password");
        if (saslPassword is not null && !useTls)
        {
            throw fields.CreateInvalidValueError("tls", "on to avoid sending the password unencrypted");
        }

        return new IrcChannel(
            fields.GetEndpoint("server", useTls ? 6697 : 6667, "HOST or HOST:PORT, such as irc.example.org:6697"),
            useTls ? trust : null,
            nick,
            fields.GetValidatedString("to", t =>
                ChannelNameRegex().IsMatch(t) || NicknameRegex().IsMatch(t) ? null : "must be a channel such as #ops, or a nickname"),
            fields.GetOptionalSecret("password"),
            user ?? nick,
            saslPassword,
            fields.GetOptionalSecret("nickserv-password"),
            fields.GetOptionalSecret("channel-key"),
            fields.GetInt32("lines", 8, 1, 30),
            new IrcConnectionCache(
                fields.GetDuration("idle-timeout", TimeSpan.FromMinutes(10), TimeSpan.Zero, TimeSpan.FromDays(1)), dependencies.Clock),
            dependencies.Clock)
        {
            EgressPolicy = dependencies.ActiveEgressPolicy,
            OnDelivered = dependencies.OnDelivered,
        };
    }

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server, EgressPolicy, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var isSent = false;
        try
        {
            await ConnectionCache.SendAsync(() => ConnectAsync(redactor, cancellationToken), SendLinesAsync, cancellationToken)
                .ConfigureAwait(false);
            OnDelivered?.Invoke(Server.Host);
            return DeliveryResult.Delivered();
        }
        catch (IrcException e)
        {
            // Retry, because a ban, an incorrect channel key or a nickname conflict can be resolved by a configuration change.
            return DeliveryResult.Retry(e.Message);
        }
        catch (OperationCanceledException) when (!isSent)
        {
            return DeliveryResult.ConnectTimeout;
        }
        catch (IOException e) when (isSent)
        {
            return DeliveryResult.Retry(Receiver.GetErrorMessage(e)) with { MayHaveArrived = true };
        }

        Task SendLinesAsync(IrcSession session)
        {
            isSent = true;
            return session.SendLinesAsync(Target, FormatLines(notification), "said", cancellationToken);
        }
    }

    public Task DisconnectAsync() => ConnectionCache.DisconnectAsync();

    public IReadOnlyList<string> FormatLines(Notification notification)
    {
        var totalCount = notification.Alerts.Length + notification.TruncatedAlertCount;
        var listedCount = totalCount + 1 <= MaxLines ? notification.Alerts.Length : Math.Max(0, MaxLines - 2);
        var subject = NotificationTextFormatter.FormatSubject(notification)
            + (NotificationTextFormatter.FormatAcknowledgeCommand(notification) is { } command ? $" ({command})" : "");
        if (NotificationTextFormatter.SubjectContainsAlertText(notification))
        {
            // The subject already describes all alerts.
            listedCount = 0;
            totalCount = 0;
        }

        var lines = notification.Alerts.Take(listedCount)
            .Select(alert => NotificationTextFormatter.FormatAlertLine(notification, alert))
            .Prepend(subject);
        if (totalCount > listedCount && MaxLines > 1
            && NotificationTextFormatter.FormatOmittedCount(notification, listedCount) is { } overflowLine)
        {
            lines = lines.Append(overflowLine);
        }

        return [.. lines.Select(l => TextSanitizer.TruncateUtf8(l, MaxLineBytes))];
    }

    private async Task<IrcSession> ConnectAsync(SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var session = await IrcSession.OpenAsync(Server, Tls, EgressPolicy, Clock, cancellationToken).ConfigureAwait(false);
        try
        {
            var credentials = ResolveSecret(SaslPassword, redactor) is { } secret ? IrcSession.EncodeSaslPlain(SaslUser, secret) : null;
            redactor.Register(credentials ?? "");
            await session.RegisterAsync(Nick, ResolveSecret(Password, redactor), credentials, cancellationToken).ConfigureAwait(false);
            if (ResolveSecret(NickServPassword, redactor) is { } password)
            {
                await session.IdentifyAsync(password, cancellationToken).ConfigureAwait(false);
            }

            if (ChannelNameRegex().IsMatch(Target))
            {
                await session.JoinAsync(Target, ResolveSecret(ChannelKey, redactor), cancellationToken).ConfigureAwait(false);
            }

            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    private static string? ResolveSecret(Secret? secret, SecretRedactor redactor) => secret is null ? null : redactor.Resolve(secret);

    [GeneratedRegex("^[A-Za-z][A-Za-z0-9_-]{0,15}$")]
    private static partial Regex NicknameRegex();

    [GeneratedRegex(@"^[#&+!][A-Za-z0-9_.#-]{1,49}$")]
    private static partial Regex ChannelNameRegex();
}
