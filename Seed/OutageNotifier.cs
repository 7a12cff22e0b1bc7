using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed;

/// <summary>
/// Notifies receivers that alerts are not evaluated because the shared database is unavailable. It needs no journal and no actors. Its
/// state is in a file, so that a seed that fails to start repeatedly notifies once. Not thread-safe.
/// </summary>
internal sealed class OutageNotifier(SeedOptions options, Action<string> warn)
{
    /// <summary>The default rule that supplies the delay, severity, labels and routes. Disabling it disables these notifications.</summary>
    private const string RuleName = "seed-database";

    private const long RetryMs = 30_000;

    private readonly string _file = Path.Combine(options.Folder.Seed, "outage");
    private OutageState? _outage;
    private bool _isLoaded;

    private long NowMs => options.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Call repeatedly during an outage. Notifies once it has lasted for the rule's <c>for</c>, and retries failures.</summary>
    /// <param name="isLastCall">The process exits and may not be restarted, so the delay is skipped.</param>
    public async Task ReportAsync(bool isLastCall = false)
    {
        if (Load() is not { IsOver: false } outage)
        {
            Save(outage = new OutageState(NowMs, 0, IsOver: false, []));
        }

        if ((IsWaiting(outage) && !isLastCall) || ReadRules(outage) is not { } rules || rules.Find(RuleName) is not { } rule
            || (NowMs - outage.SinceMs < rule.ForMs && !isLastCall))
        {
            return;
        }

        var text = $"seed {options.Name} cannot use the database and evaluates no alerts: "
            + "the monitor is blind unless another seed does";
        var alert = Alert(outage, rule, AlertState.Firing, text);
        var receivers = Router.Of(alert, rules)
            .SelectMany(destination => destination.Steps[0].Receivers)
            .Except(outage.Notified)
            .Where(name => rules.Quiet.GetValueOrDefault(name)?.Hold(alert.Severity, NowMs) != true);
        var done = await SendAsync(NotificationKind.Firing, alert, receivers, rules).ConfigureAwait(false);
        Save(outage with { RetryAtMs = NowMs + RetryMs, Notified = [.. outage.Notified, .. done] });
    }

    /// <summary>Call repeatedly while alerts are evaluated. Tells the receivers that were notified that the outage is over.</summary>
    public async Task ResolveAsync()
    {
        if (Load() is not { } outage || (outage.IsOver && IsWaiting(outage)))
        {
            return;
        }

        outage = outage with { IsOver = true };
        if (!outage.Notified.IsEmpty)
        {
            if (ReadRules(outage) is not { } rules)
            {
                return;
            }

            var text = $"seed {options.Name} can use the database again, and alerts are evaluated";
            var alert = Alert(outage, rules.Find(RuleName), AlertState.Resolved, text);
            var done = await SendAsync(NotificationKind.Resolved, alert, outage.Notified, rules).ConfigureAwait(false);
            outage = outage with { RetryAtMs = NowMs + RetryMs, Notified = outage.Notified.RemoveRange(done) };
        }

        Save(outage.Notified.IsEmpty ? null : outage);
    }

    private ChannelDependencies Channels() => new ChannelDependencies(options.Time, options.Variable).With(options.Settings);

    // The upper bound covers a clock that was set back.
    private bool IsWaiting(OutageState outage) => outage.RetryAtMs - NowMs is > 0 and <= RetryMs;

    private RuleSet? ReadRules(OutageState outage)
    {
        try
        {
            var file = new RulesFile(options.RulesFile, options.Variable, Channels());
            return File.Exists(options.RulesFile) ? file.Read() : file.Default;
        }
        catch (HoconException e)
        {
            warn($"Cannot send notifications about the database outage: {e.Message}");
            Save(outage with { RetryAtMs = NowMs + RetryMs });
            return null;
        }
    }

    private AlertInfo Alert(OutageState outage, Rule? rule, AlertState state, string text) => new()
    {
        Id = $"outage-{outage.SinceMs:x}",
        Rule = RuleName,
        NodeId = AlertKey.SeedNode,
        Node = AlertKey.SeedNode,
        Severity = rule?.Severity ?? Severity.Critical,
        State = state,
        Text = text,
        Value = double.NaN,
        Labels = { rule?.Labels ?? ImmutableSortedDictionary<string, string>.Empty },
        SinceMs = outage.SinceMs,
        FiredMs = outage.SinceMs,
        ResolvedMs = state == AlertState.Resolved ? NowMs : 0,
    };

    /// <returns>The receivers for which a retry is not needed.</returns>
    private async Task<IEnumerable<string>> SendAsync(NotificationKind kind, AlertInfo alert, IEnumerable<string> receivers, RuleSet rules)
    {
        var title = NotificationBuilder.Title(kind, alert.Severity, [alert]);
        var results = await Task.WhenAll(receivers.Select(async name =>
        {
            if (!rules.Channels.ByName.TryGetValue(name, out var receiver))
            {
                return name;
            }

            var key = $"{alert.Id}/{name}/{(int)kind}";
            var notification = new Notification(key, name, kind, alert.Severity, title, [alert], options.Time.GetUtcNow());
            var delivery = await receiver.TryAsync(notification, Channels()).ConfigureAwait(false);
            await receiver.Channel.LeaveAsync().ConfigureAwait(false);
            if (delivery.Outcome != DeliveryOutcome.Delivered)
            {
                warn($"Failed to notify {name} about the database outage: {delivery.Why}");
            }

            return delivery.Outcome == DeliveryOutcome.Retry ? null : name;
        })).ConfigureAwait(false);
        return results.OfType<string>();
    }

    private OutageState? Load()
    {
        if (!_isLoaded)
        {
            _isLoaded = true;
            UseFile(() => _outage = File.Exists(_file) ? OutageState.Parse(File.ReadAllText(_file)) : null);
        }

        return _outage;
    }

    private void Save(OutageState? outage)
    {
        _outage = outage;
        UseFile(outage is null
            ? () => File.Delete(_file)
            : () => FileModes.WriteAtomically(_file, Encoding.UTF8.GetBytes(outage.Format()), FileModes.OwnerFile));
    }

    private void UseFile(Action access)
    {
        try
        {
            access();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn(DataFolder.Unusable(_file, "use", e).Message);
        }
    }

    /// <param name="Notified">The receivers that know of the outage, and not yet of its end.</param>
    private sealed record OutageState(long SinceMs, long RetryAtMs, bool IsOver, ImmutableArray<string> Notified)
    {
        public static OutageState? Parse(string text) =>
            text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries) is [var since, var retry, var state, .. var notified]
            && long.TryParse(since, CultureInfo.InvariantCulture, out var sinceMs)
            && long.TryParse(retry, CultureInfo.InvariantCulture, out var retryAtMs)
                ? new OutageState(sinceMs, retryAtMs, state == "resolved", [.. notified])
                : null;

        public string Format() => string.Create(
            CultureInfo.InvariantCulture, $"{SinceMs} {RetryAtMs} {(IsOver ? "resolved" : "firing")} {string.Join(' ', Notified)}\n");
    }
}
