using System.Text.RegularExpressions;
using ClusterMonitor.Seed.Alerting.Notifications.Formatting;
using ClusterMonitor.Seed.Alerting.Outbound;

namespace ClusterMonitor.Seed.Alerting.Notifications.Channels;

internal enum SmtpTlsMode
{
    /// <summary>No encryption. Intended for a local relay.</summary>
    None,

    /// <summary>Upgrades the connection with STARTTLS and fails if the server does not support it (ports 587 and 25).</summary>
    StartTls,

    /// <summary>Uses TLS from the start of the connection (port 465).</summary>
    Implicit,
}

/// <summary>
/// Sends notifications by SMTP. The Message-ID is derived from the notification key so that duplicates can be detected. Each recipient
/// has its own SMTP session, because a server can delay its response to one recipient for minutes.
/// </summary>
internal sealed partial record EmailChannel(
    HostPort Server,
    SmtpTlsMode Tls,
    TlsTrustOptions Trust,
    string? User,
    Secret? Password,
    string From,
    ImmutableArray<string> Recipients,
    EmailSubjectStyle Subject,
    TimeSpan StepTimeout,
    TimeProvider Clock) : IChannel
{
    /// <summary>
    /// The timeout that RFC 5321 specifies for most SMTP steps. MailKit is loaded lazily, so its types must not be referenced here.
    /// </summary>
    public static readonly TimeSpan DefaultStepTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The number of concurrent connections that Microsoft 365 allows for a mailbox.</summary>
    private const int MaxConnections = 3;

    private readonly SmtpConnectionLimiter _connections = new(MaxConnections, Clock);

    public bool HandlesTimeouts => true;

    public bool OnlyQueues => true;

    /// <summary>The policy that restricts which server addresses may be contacted, or null if there is no restriction.</summary>
    public EgressPolicy? EgressPolicy { get; init; }

    public Action<string>? OnDelivered { get; init; }

    /// <summary>The source of the access tokens that replace <see cref="Password"/>, or null.</summary>
    public OAuthTokenProvider? OAuth { get; init; }

    /// <summary>The timeout for the server greeting, capped at <see cref="StepTimeout"/>.</summary>
    public TimeSpan GreetingTimeout { get; init; } = TimeSpan.MaxValue;

    public string Destination => $"email to {string.Join(", ", Recipients)} via {Server}";

    public static IChannel Read(ReceiverConfigReader fields, ChannelDependencies dependencies)
    {
        var tls = fields.GetChoice("tls", "starttls", "starttls", "implicit", "none") switch
        {
            "starttls" => SmtpTlsMode.StartTls,
            "implicit" => SmtpTlsMode.Implicit,
            _ => SmtpTlsMode.None,
        };
        var from = fields.GetValidatedString("from", ValidateAddress);
        var oauth = OAuthTokenProvider.Read(fields, dependencies);
        var user = fields.GetOptionalString("user") ?? (oauth is null ? null : from);
        var password = user is null || oauth is not null ? fields.GetOptionalSecret("password") : fields.GetSecret("password");
        if (oauth is not null && password is not null)
        {
            throw fields.CreateError("password", $"cannot be combined with \"{OAuthTokenProvider.TokenUrlKey}\"; remove one of them");
        }

        if (user is null && password is not null)
        {
            throw fields.CreateInvalidValueError("user", "set when a password is configured");
        }

        return user is not null && tls == SmtpTlsMode.None
            ? throw fields.CreateInvalidValueError(
                "tls", $"starttls or implicit to avoid sending the {(oauth is null ? "password" : "access token")} unencrypted")
            : new EmailChannel(
                fields.GetEndpoint("server", tls == SmtpTlsMode.Implicit ? 465 : 587, "HOST or HOST:PORT, such as mx.example.org:587"),
                tls,
                fields.ReadTlsTrust(),
                user,
                password,
                from,
                fields.GetValidatedStrings("to", ValidateAddress),
                fields.GetChoice("subject", "title", "title", "incident") == "title"
                    ? EmailSubjectStyle.Title
                    : EmailSubjectStyle.AlertGroup,
                fields.GetDuration("timeout", DefaultStepTimeout, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10)),
                dependencies.Clock)
            {
                EgressPolicy = dependencies.ActiveEgressPolicy,
                OnDelivered = dependencies.OnDelivered,
                OAuth = oauth,
            };
    }

    public Task ProbeAsync(SecretRedactor redactor, CancellationToken cancellationToken) =>
        ConnectionProbe.RunAsync(Server, EgressPolicy, cancellationToken);

    public async Task<DeliveryResult> SendAsync(Notification notification, SecretRedactor redactor, CancellationToken cancellationToken)
    {
        var (credential, failure) = OAuth is null
            ? (Password is null ? null : redactor.Resolve(Password), null)
            : await OAuth.GetTokenAsync(redactor, cancellationToken).ConfigureAwait(false);
        if (failure is not null)
        {
            return failure;
        }

        using var lease = await _connections.AcquireAsync(cancellationToken).ConfigureAwait(false);
        using var timeouts = new SmtpTimeoutTracker(StepTimeout, Clock) { GreetingTimeout = GreetingTimeout, OnCommand = lease.Renew };
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeouts.Token);
        using var session = new SmtpSession(Trust, timeouts);
        try
        {
            var mail = EmailMessageBuilder.Create(notification, From, Recipients, Subject);
            var delivery = await session.DeliverAsync(this, credential, mail, notification.Recipient, redactor, linkedSource.Token)
                .ConfigureAwait(false);
            await session.QuitAsync(Clock).ConfigureAwait(false);
            return delivery;
        }
        catch (OperationCanceledException) when (timeouts.Token.IsCancellationRequested)
        {
            // A missing greeting suggests implicit TLS, where the server waits for the client to start the handshake.
            return timeouts.IsAwaitingGreeting && Tls != SmtpTlsMode.Implicit
                ? DeliveryResult.Retry(new SettingSuggestion($"{timeouts.TimeoutMessage}; for port 465", "tls", "implicit"))
                : DeliveryResult.Retry(timeouts.TimeoutMessage) with { MayHaveArrived = timeouts.IsSendingData };
        }
    }

    private static string? ValidateAddress(string address) =>
        EmailAddressRegex().IsMatch(address) && address.Length <= 254 ? null : "must be a plain email address, such as ops@example.org";

    /// <summary>Matches plain ASCII addresses only. Comments and quoted strings are rejected to prevent SMTP command injection.</summary>
    [GeneratedRegex(
        @"^[A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+(\.[A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+)*@[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)*$")]
    private static partial Regex EmailAddressRegex();
}
