using ClusterMonitor.Seed.Alerts.Evaluation;
using ClusterMonitor.Seed.Alerts.Grouping;
using ClusterMonitor.Seed.Alerts.Life;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Alerts;

/// <summary>
/// All of alerting except time, files and actors: turns news of nodes and receivers into events, which change the book at once and have to
/// be journalled. Pages are among them. Pure: its parts are <see cref="Evaluation.Evaluator"/>, <see cref="AlertLifecycle"/> and
/// <see cref="NotificationPlanner"/>.
/// </summary>
internal sealed class AlertEngine
{
    private const string NotCovered = "the rule no longer covers it";

    private readonly SortedDictionary<string, ReceiverTrouble> _troubles = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _unwatchedSince = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _bootTimes = new(StringComparer.Ordinal);
    private NotificationPlanner _planner = null!;
    private bool _isChanged;
    private long _lagMs;

    public AlertEngine(AlertsState book, ClockReading now) => GoOn(book, now);

    public AlertsState Book { get; private set; } = null!;
    public AlertLifecycle Life { get; private set; } = null!;
    public Evaluator Evaluator { get; private set; } = null!;
    public AlertSuppressions Situation { get; private set; } = null!;

    public IReadOnlyCollection<ReceiverTrouble> Troubles => _troubles.Values;

    /// <summary>Null: an alert would reach somebody.</summary>
    public string? WhyNobodyHears => Evaluator.Rules.Receivers.Count == 0 ? "there are no receivers of alerts"
        : Evaluator.Rules.Receivers.Keys.All(_troubles.ContainsKey) ? "no receiver of alerts can be reached"
        : null;

    private bool HasRepairs => Evaluator.Rules.Rules.Any(r => r.Repair is not null);

    /// <summary>Continues from another book; rules and receivers' faults stay.</summary>
    public void GoOn(AlertsState book, ClockReading now)
    {
        var rules = Evaluator?.Rules ?? RuleSet.Empty;
        Book = book;
        Life = new AlertLifecycle(book);
        _planner = new NotificationPlanner(book, Life);
        Evaluator = new Evaluator(key => book.Find(key) is { } open ? open.State != AlertState.Unknown : null);
        Evaluator.Use(rules, now);
        Look(now);
        _isChanged = true;
    }

    /// <summary>The seed was away: the next samples of their nodes will show whether alerts about metrics still fire.</summary>
    public void Doubt(ClockReading now)
    {
        foreach (var alert in Book.Open.Values
            .Where(a => a is { State: AlertState.Firing, Metric.Length: > 0 } && a.NodeId != AlertKey.SeedNode)
            .ToList())
        {
            Life.Do(new AlertChanged { Id = alert.Id, TimeMs = now.WallMs, State = AlertState.Unknown, Flapping = alert.Flapping }, now);
        }
    }

    /// <summary>The rules have changed: ends alerts whose rule, node or receiver no longer fits.</summary>
    public void EndWhatNoRuleIsAbout(ClockReading now)
    {
        var rules = Evaluator.Rules;
        End(a => a.Rule != Rule.ReceiverBroken && rules.Find(a.Rule) is null, "the rule was removed", now);
        End(a => a.Rule != Rule.ReceiverBroken && !Evaluator.Covers(a), NotCovered, now);
        End(
            a => a.Rule == Rule.ReceiverBroken && !rules.Receivers.ContainsKey(a.Attributes.GetValueOrDefault(AlertLifecycle.Receiver, "")),
            "the receiver was removed",
            now);
    }

    public void Take(NodeSampled sampled, ClockReading now)
    {
        _lagMs = Math.Max(_lagMs, now.WallMs - sampled.AtMs);
        Evaluator.Sample(sampled, now);
    }

    public void Take(NodeStatusChanged changed, ClockReading now)
    {
        if (changed.Identity is { } identity)
        {
            Evaluator.Identity(changed.NodeId, identity, now);
            _bootTimes[changed.NodeId] = identity.BootedMs;
        }

        if (changed.Standing is { } standing)
        {
            _isChanged |= Evaluator.Standing(changed.NodeId, standing, now, changed.LeftBeforeUpgrade);
        }
    }

    public void Take(ServiceStatusChanged service, ClockReading now) => _isChanged |= Evaluator.Service(service, now);

    /// <summary>These services are checked, and no others.</summary>
    public void Take(ServicesKnown known, ClockReading now)
    {
        var ids = known.Names.Select(n => AlertSubject.ServicePrefix + n).ToHashSet(StringComparer.Ordinal);
        foreach (var gone in Evaluator.Services.Where(id => !ids.Contains(id)).ToList())
        {
            Evaluator.Forget(gone);
        }

        End(
            a => a.NodeId.StartsWith(AlertSubject.ServicePrefix, StringComparison.Ordinal) && !ids.Contains(a.NodeId),
            "its check was removed",
            now);
    }

    public void Forget(string nodeId, ClockReading now)
    {
        Evaluator.Forget(nodeId);
        _bootTimes.Remove(nodeId);
        End(a => a.NodeId == nodeId, "the node was forgotten", now);
    }

    /// <param name="diskUsed">How full its disk is, 0 to 1; NaN = not known.</param>
    public void Measure(double diskUsed, ClockReading now, bool isDatabaseUp = true)
    {
        Evaluator.Seed(SeedMetrics.Seed(now.WallMs, diskUsed, _lagMs, isDatabaseUp), now);
        _lagMs = 0;
        _isChanged |= Evaluator.AnyHeld; // a maintenance may be over: alerts that outlast it are sent
    }

    public void PlanReports(ClockReading now) => ReportPlanner.Plan(Book, Life, Evaluator.Rules, now);

    public IMessage Operate(IMessage request, ClockReading now)
    {
        _isChanged = true;
        return request switch
        {
            AckAlert ack => Life.Acknowledge(ack, now),
            SetSilence set => Silence(set, now),
            EndSilence end => Life.Unsilence(end, now),
            _ => throw new ArgumentException($"no command: {request.Descriptor.Name}", nameof(request)),
        };
    }

    /// <summary>A receiver can't be reached: that is an alert to the others.</summary>
    public void Break(string receiver, string error, long sinceMs, ClockReading now)
    {
        _troubles[receiver] = new ReceiverTrouble { Receiver = receiver, Error = error, SinceMs = sinceMs };
        Life.Break(receiver, error, sinceMs, now);
        _isChanged = true;
    }

    public void Mend(string receiver, ClockReading now)
    {
        _isChanged |= _troubles.Remove(receiver);
        if (Book.Find(AlertLifecycle.BrokenKey(receiver)) is { } broken)
        {
            Life.End(broken, "it works again", now);
            _isChanged = true;
        }
    }

    /// <summary>Ends alerts whose subject disappeared while the seed was away, as no condition watches them.</summary>
    public void Sweep(ClockReading now)
    {
        _isChanged |= Evaluator.AnyHeld;
        Evaluator.Sweep(now);
        foreach (var alert in Book.Open.Values.Where(a => a.Rule != Rule.ReceiverBroken).ToList())
        {
            var isEvaluated = Evaluator.IsEvaluated(AlertsState.KeyOf(alert));
            if (isEvaluated is not true && !Evaluator.Covers(alert))
            {
                // The node has another name or other labels now.
                _unwatchedSince.Remove(alert.Id);
                Life.End(alert, NotCovered, now);
                _isChanged = true;
            }
            else if (isEvaluated is not false)
            {
                _unwatchedSince.Remove(alert.Id);
            }
            else if (!_unwatchedSince.TryAdd(alert.Id, now.MonoMs) && now.MonoMs - _unwatchedSince[alert.Id] >= Evaluator.GoneAfterMs)
            {
                _unwatchedSince.Remove(alert.Id);
                Life.End(alert, $"{(alert.Instance.Length > 0 ? alert.Instance : alert.Metric)} is no longer there", now);
                _isChanged = true;
            }
        }
    }

    /// <summary>Something that is shown or sent may have changed: the next <see cref="Pass"/> returns true.</summary>
    public void Touch() => _isChanged = true;

    /// <summary>Time has passed. True when <see cref="Plan"/> has something to do.</summary>
    public bool Pass(ClockReading now)
    {
        Evaluator.Tick(now);
        foreach (var finding in Evaluator.Take())
        {
            Life.Found(finding, Evaluator.Rules.Flapping, now);
            _isChanged = true;
        }

        _isChanged |= Life.Pass(now);
        return _isChanged || now.MonoMs >= _planner.NextMs;
    }

    /// <summary>Starts the repairs of alerts that have just fired. The events come first, then the actions that they allow.</summary>
    public IReadOnlyList<MachineAction> Repair(ClockReading now) => HasRepairs ? AutoRemediation.Begin(Look(now), Evaluator.NameOf, now) : [];

    public void Plan(ClockReading now)
    {
        if (HasRepairs)
        {
            var situation = Look(now);
            foreach (var alert in Book.Open.Values.ToList())
            {
                if (AutoRemediation.Remark(alert, situation, now) is { } remark && !alert.Text.EndsWith(remark, StringComparison.Ordinal))
                {
                    Life.Remark(alert, remark, now);
                }
            }
        }

        _planner.Plan(Look(now), now);
        _isChanged = false;
    }

    public AlertSuppressions Look(ClockReading now) => Situation = new AlertSuppressions(
        Book,
        Evaluator.Rules,
        [.. Evaluator.Pending.Select(f => (f.ToAlert(AlertState.Pending, now.WallOf(f.SinceMonoMs)), f.Progress.DueMs))],
        id => Evaluator.IsHeld(id, now),
        _bootTimes,
        now);

    /// <summary>Events since this was last called, to be journalled in this order.</summary>
    public IReadOnlyList<IMessage> TakeEvents() => Life.Take();

    /// <summary>A silence that matches nothing is still set: it may be meant for a node that is about to join.</summary>
    private IMessage Silence(SetSilence set, ClockReading now)
    {
        var answer = Life.Silence(set, now);
        if (answer is OperatorDone done)
        {
            done.Text += string.Concat(new UnmatchedNames(Evaluator.Rules, [.. Evaluator.Subjects]).In(set).Select(w => $". Warning: {w}"));
        }

        return answer;
    }

    private void End(Func<AlertInfo, bool> which, string why, ClockReading now)
    {
        foreach (var alert in Book.Open.Values.Where(which).ToList())
        {
            Life.End(alert, why, now);
            _isChanged = true;
        }
    }
}
