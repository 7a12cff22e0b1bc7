using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.Alerting.Alerts.Routing;
using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.Fleet;
using ClusterMonitor.Seed.Storage;
using Microsoft.Extensions.Logging;

namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>A reason why a seed cannot evaluate alerts.</summary>
/// <param name="RuleName">The default rule that supplies the delay, labels and routes. Disabling it disables the notifications.</param>
/// <param name="FileName">The name of the state file in the seed's directory.</param>
/// <param name="Severity">The severity, or null to use that of the rule.</param>
internal sealed record OutageKind(string RuleName, string FileName, Severity? Severity, string Problem, string Recovery)
{
    public static OutageKind Database { get; } = new(
        "seed-database",
        "outage",
        Severity: null,
        "cannot access the database and is not evaluating alerts",
        "has reconnected to the database and resumed alert evaluation");

    public static OutageKind Failure { get; } = new("seed-problem", "failure", Messages.Severity.Critical, "has failed", "has recovered");
}

/// <summary>
/// Notifies receivers that alerts are not being evaluated. Does not depend on the journal or on actors. State is stored in a file, so that
/// a seed in a restart loop notifies only once. This type is not thread-safe.
/// </summary>
internal sealed class OutageNotifier(OutageKind outageKind, SeedOptions options, AlertingConfigService config, ILogger logger)
{
    private const long RetryIntervalMs = 30_000;

    private readonly string _stateFilePath = Path.Combine(options.Folder.SeedDirectory, outageKind.FileName);
    private OutageState? _outage;
    private bool _isLoaded;

    private enum Contact
    {
        None,
        Receiver,
        ReceiverAndDatabase,
    }

    /// <summary>Gets a value indicating whether an outage has started and its end has not yet been reported.</summary>
    public bool HasOutage => Load() is not null;

    /// <summary>
    /// Gets a blocking connection test, which confirms a database outage after a receiver has been reached. A seed that was cut off would
    /// otherwise report the outage at the moment when its network returns.
    /// </summary>
    public Func<bool>? IsDatabaseReachable { get; init; }

    private long NowMs => options.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Sends a notification once the outage has lasted for the rule's <c>for</c> duration, and retries failed deliveries. Must be called
    /// periodically during an outage.
    /// </summary>
    /// <param name="isShuttingDown">True to skip the delay because the process is exiting and may not be restarted.</param>
    /// <param name="cause">The confirmed cause, which is reported without the delay.</param>
    public async Task ReportAsync(bool isShuttingDown = false, string? cause = null)
    {
        if (Load() is not { IsResolved: false } outage)
        {
            Save(outage = new OutageState(NowMs, 0, IsResolved: false, []));
        }

        if ((IsRetryPending(outage) && !isShuttingDown) || ReadRules(outage) is not { } rules
            || rules.Find(outageKind.RuleName) is not { } rule || (NowMs - outage.SinceMs < rule.ForMs && !isShuttingDown && cause is null))
        {
            return;
        }

        var problem = cause is null ? outageKind.Problem : $"{outageKind.Problem}: {cause}";
        var text = $"seed {options.Name} {problem}; alerting is unavailable unless another seed is healthy";
        var alert = CreateAlert(outage, rule, AlertState.Firing, text);
        var targets = AlertRouter.GetDestinations(alert, rules)
            .SelectMany(destination => destination.Steps[0].Receivers)
            .Where(name => rules.QuietHoursByReceiver.GetValueOrDefault(name)?.ShouldDefer(alert.Severity, NowMs) != true)
            .SelectMany(name => GetTargets(name, rules))
            .Except(GetNotifiedTargets(outage, rules));
        var results = await Task.WhenAll(targets.GroupBy(target => target.Receiver).Select(async recipients =>
        {
            var contact = await TestConnectionsAsync(rules.Channels.ByName[recipients.Key]).ConfigureAwait(false);

            // A database that accepts connections can still fail to read or write, which the next attempt confirms.
            var isConfirmed = contact == Contact.Receiver || (contact == Contact.ReceiverAndDatabase && outage.WasDatabaseReachable);
            var completed = await SendAsync(NotificationKind.Firing, alert, isConfirmed ? recipients : [], rules).ConfigureAwait(false);
            return (Contact: contact, Completed: completed);
        })).ConfigureAwait(false);
        var isDatabaseReachable = results.Any(result => result.Contact == Contact.ReceiverAndDatabase);
        Save(outage with
        {
            RetryAtMs = NowMs + (isDatabaseReachable && !outage.WasDatabaseReachable ? SeedCondition.MinReconnectMs : RetryIntervalMs),
            Notified = [.. outage.Notified, .. results.SelectMany(result => result.Completed)],
            WasDatabaseReachable = isDatabaseReachable,
        });
    }

    /// <summary>
    /// Sends a resolved notification to the recipients that were notified of the outage. Must be called periodically while alerts are
    /// being evaluated.
    /// </summary>
    public async Task ResolveAsync()
    {
        if (Load() is not { } outage || (outage.IsResolved && IsRetryPending(outage)))
        {
            return;
        }

        outage = outage with { IsResolved = true };
        if (!outage.Notified.IsEmpty)
        {
            if (ReadRules(outage) is not { } rules)
            {
                return;
            }

            var text = $"seed {options.Name} {outageKind.Recovery}";
            var alert = CreateAlert(outage, rules.Find(outageKind.RuleName), AlertState.Resolved, text);
            var targets = GetNotifiedTargets(outage, rules);
            var completed = await SendAsync(NotificationKind.Resolved, alert, targets, rules).ConfigureAwait(false);
            outage = outage with { RetryAtMs = NowMs + RetryIntervalMs, Notified = [.. targets.Except(completed)] };
        }

        Save(outage.Notified.IsEmpty ? null : outage);
    }

    private static IEnumerable<Target> GetTargets(string name, RuleSet rules) =>
        (rules.Channels.ByName.GetValueOrDefault(name)?.Channel.Recipients ?? []).Select(recipient => new Target(name, recipient));

    /// <summary>
    /// Returns the notified recipients that still exist. Earlier releases recorded only the receiver name, which matches all of its
    /// recipients.
    /// </summary>
    private static List<Target> GetNotifiedTargets(OutageState outage, RuleSet rules) =>
    [
        .. outage.Notified
            .SelectMany(notified => GetTargets(notified.Receiver, rules).Where(target => notified.Recipient == "" || target == notified))
            .Distinct(),
    ];

    private ChannelDependencies CreateChannelDependencies() =>
        new ChannelDependencies(options.Time, options.GetEnvironmentVariable).WithSettings(options.Settings);

    private async Task<Contact> TestConnectionsAsync(Receiver receiver)
    {
        if (IsDatabaseReachable is null)
        {
            return Contact.Receiver;
        }

        if (await receiver.ProbeAsync(CreateChannelDependencies()).ConfigureAwait(false) is { } failure)
        {
            logger.LogWarning("Failed to notify {Receiver} about the seed outage: {Reason}", receiver.Name, failure.Reason);
            return Contact.None;
        }

        return await Task.Run(IsDatabaseReachable).ConfigureAwait(false) ? Contact.ReceiverAndDatabase : Contact.Receiver;
    }

    // The upper bound guards against the clock moving backward.
    private bool IsRetryPending(OutageState outage) => outage.RetryAtMs - NowMs is > 0 and <= RetryIntervalMs;

    private RuleSet? ReadRules(OutageState outage)
    {
        // Avoid loading the configuration here, because loading it may have caused the actors to hang or crash.
        if (config.LastLoaded?.Rules is not { } loaded)
        {
            return null;
        }

        if (loaded.File is { Error: { } error, Fallback: null })
        {
            logger.LogWarning("Cannot send notifications about the seed outage: {Error}", error.Message);
            Save(outage with { RetryAtMs = NowMs + RetryIntervalMs });
            return null;
        }

        return loaded.RuleSet;
    }

    private AlertInfo CreateAlert(OutageState outage, Rule? rule, AlertState state, string text) => new()
    {
        Id = $"outage-{outage.SinceMs:x}",
        Rule = outageKind.RuleName,
        NodeId = AlertKey.SeedNode,
        Node = AlertKey.SeedNode,
        Severity = outageKind.Severity ?? rule?.Severity ?? Severity.Critical,
        State = state,
        Text = text,
        Value = double.NaN,
        Labels = { rule?.Labels ?? ImmutableSortedDictionary<string, string>.Empty },
        SinceMs = outage.SinceMs,
        FiredMs = outage.SinceMs,
        ResolvedMs = state == AlertState.Resolved ? NowMs : 0,
    };

    /// <returns>The recipients that do not need a retry.</returns>
    private async Task<IEnumerable<Target>> SendAsync(NotificationKind kind, AlertInfo alert, IEnumerable<Target> targets, RuleSet rules)
    {
        var title = NotificationBuilder.FormatTitle(kind, alert.Severity, [alert]);
        var results = await Task.WhenAll(targets.Select(async target =>
        {
            var receiver = rules.Channels.ByName[target.Receiver];
            var key = $"{alert.Id}/{receiver.Name}/{(int)kind}";
            var notification = new Notification(key, receiver.Name, kind, alert.Severity, title, [alert], options.Time.GetUtcNow())
            {
                Recipient = target.Recipient,
            };
            var delivery = await receiver.TrySendAsync(notification, CreateChannelDependencies()).ConfigureAwait(false);
            await receiver.Channel.DisconnectAsync().ConfigureAwait(false);
            if (delivery.Outcome == DeliveryOutcome.Delivered)
            {
                return target;
            }

            logger.LogWarning("Failed to notify {Receiver} about the seed outage: {Reason}", target.Format(), delivery.Reason);

            // Do not retry a rejected resolution. Retries of a firing notification end with the outage, but these would never end.
            return kind == NotificationKind.Resolved && delivery.Outcome == DeliveryOutcome.Rejected ? target : null;
        })).ConfigureAwait(false);
        return results.OfType<Target>();
    }

    private OutageState? Load()
    {
        if (!_isLoaded)
        {
            _isLoaded = true;
            AccessFileOrLogError(
                () => _outage = PathProbe.FileExists(_stateFilePath) ? OutageState.Parse(File.ReadAllText(_stateFilePath)) : null);
        }

        return _outage;
    }

    private void Save(OutageState? outage)
    {
        _outage = outage;
        AccessFileOrLogError(outage is null
            ? () => File.Delete(_stateFilePath)
            : () => DiskReserve.WriteFile(_stateFilePath, Encoding.UTF8.GetBytes(outage.Format())));
    }

    private void AccessFileOrLogError(Action access)
    {
        try
        {
            access();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning(
                "Failed to track the seed outage: {Error}", DataFolder.CreateIOError(_stateFilePath, "access", e).Message);
        }
    }

    /// <param name="Recipient">One of the <see cref="IChannel.Recipients"/>, which contain no spaces.</param>
    private sealed record Target(string Receiver, string Recipient)
    {
        public static Target Parse(string text) => text.Split('/', 2) is [var receiver, var recipient]
            ? new Target(receiver, recipient)
            : new Target(text, "");

        public string Format() => Recipient.Length == 0 ? Receiver : $"{Receiver}/{Recipient}";
    }

    /// <param name="Notified">The recipients that were notified of the outage but not yet of its resolution.</param>
    private sealed record OutageState(long SinceMs, long RetryAtMs, bool IsResolved, ImmutableArray<Target> Notified)
    {
        /// <summary>Gets a value indicating whether the database accepted a connection during the previous attempt.</summary>
        public bool WasDatabaseReachable { get; init; }

        private string Status => IsResolved ? "resolved" : WasDatabaseReachable ? "reachable" : "firing";

        public static OutageState? Parse(string text) =>
            text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries) is [var since, var retry, var state, .. var notified]
            && long.TryParse(since, CultureInfo.InvariantCulture, out var sinceMs)
            && long.TryParse(retry, CultureInfo.InvariantCulture, out var retryAtMs)
                ? new OutageState(sinceMs, retryAtMs, state == "resolved", [.. notified.Select(Target.Parse)])
                {
                    WasDatabaseReachable = state == "reachable",
                }
                : null;

        public string Format() => string.Create(
            CultureInfo.InvariantCulture,
            $"{SinceMs} {RetryAtMs} {Status} {string.Join(' ', Notified.Select(t => t.Format()))}\n");
    }
}
