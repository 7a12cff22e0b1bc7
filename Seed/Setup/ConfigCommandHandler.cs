using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Trust;

namespace ClusterMonitor.Seed.Setup;

internal sealed record SetupDependencies(
    DataFolder Folder,
    MonitorSettings Settings,
    string RulesFile,
    Func<string, string?> Variable,
    TimeProvider Time,
    Random Dice)
{
    public ICanTell Peers { get; init; } = ActorRefs.Nobody;
}

/// <summary>Behind the door: what operators set up from a dashboard goes into the files that the verbs and people write too.</summary>
internal sealed class ConfigCommandHandler : ReceiveActor
{
    private static readonly TimeSpan LongestToken = TimeSpan.FromDays(30);

    private readonly SetupDependencies _needs;
    private readonly ChannelDependencies _channels;
    private readonly RulesFileWriter _file;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly SortedSet<string> _living = new(StringComparer.Ordinal);
    private IReadOnlyList<string> _others = [];

    public ConfigCommandHandler(SetupDependencies needs)
    {
        _needs = needs;
        _channels = new ChannelDependencies(needs.Time, needs.Variable).With(needs.Settings);
        _file = new RulesFileWriter(needs.RulesFile, needs.Variable, _channels);
        Receive<KeepRule>(keep => Answer(() => Task.FromResult(Keep(keep) + Share(keep))));
        Receive<KeepReceiver>(keep => Answer(() => Task.FromResult(Keep(keep) + Share(keep))));
        Receive<KeepMaintenance>(keep => Answer(() => Task.FromResult(Keep(keep) + Share(keep))));
        Receive<PeerMessage>(said => KeepToo(said));
        Receive<PeerAppeared>(peer => _living.Add(peer.Name));
        Receive<PeerLost>(peer => _living.Remove(peer.Name));
        Receive<SeedsKnown>(known => _others = [.. known.Others.Select(o => o.Name)]);
        Receive<TestReceiver>(test => Answer(() => TestAsync(test)));
        Receive<MakeToken>(make => Answer(() => MakeAsync(make)));
    }

    private void Answer(Func<Task<string>> act)
    {
        ActAsync().PipeTo(Sender, Self, text => new OperatorDone { Text = text }, e => new QueryRefused { Text = Explain(e) });

        async Task<string> ActAsync() => await act().ConfigureAwait(false); // so that what it throws at once is in the task too
    }

    private static string Explain(Exception e) => e switch
    {
        AggregateException { InnerException: { } inner } => Explain(inner),
        UserError or HoconException => e.Message,
        _ => $"the seed could not do it: {e.Message}",
    };

    /// <summary>
    /// Sends the change to all seeds, as each reads its own file and any of them may have to send notifications. The answer ends with the
    /// seeds that are away.
    /// </summary>
    private string Share(IMessage keep)
    {
        _needs.Peers.Tell(new ToPeers(keep), Self);
        var away = _others.Except(_living).ToList();
        return (_living.Count == 0 ? "" : $". {string.Join(" and ", _living)} keeps it too")
            + (away.Count == 0 ? "" : $". {string.Join(" and ", away)} can't be reached: copy it there");
    }

    private void KeepToo(PeerMessage said)
    {
        try
        {
            _ = said.Message switch
            {
                KeepRule rule => Keep(rule),
                KeepReceiver receiver => Keep(receiver),
                KeepMaintenance maintenance => Keep(maintenance),
                _ => "",
            };
        }
        catch (Exception e) when (e is UserError or HoconException)
        {
            _log.Warning("The set-up of seed {Seed} can't be repeated here: {Why}", said.Name, e.Message);
        }
    }

    private string Keep(KeepRule keep)
    {
        var block = HoconReader.Read(keep.Rule, keep.Name);
        RuleReader.Read(keep.Name, block);
        var rules = _file.Add(
            "rules", keep.Name, block, $"{Now()}, {keep.Who} by the dashboard{(keep.Remark.Length > 0 ? $": {keep.Remark}" : "")}");
        _log.Info("{Who} added the rule {Rule}", keep.Who, keep.Name);
        return $"rule {keep.Name} is active; it is in {_needs.RulesFile}"
            + (rules.Receivers.IsEmpty ? ". Nobody is notified yet: add a receiver" : "");
    }

    private string Keep(KeepReceiver keep)
    {
        _file.Add("receivers", keep.Name, ReceiverLimits.Read(keep.Name, keep.Receiver), $"{Now()}, {keep.Who} by the dashboard");
        _log.Info("{Who} added the receiver {Receiver}", keep.Who, keep.Name);
        return $"{keep.Name} gets alerts from now on; the receiver is in {_needs.RulesFile}";
    }

    private string Keep(KeepMaintenance keep)
    {
        if (keep.Maintenance.Length == 0)
        {
            _file.End("maintenance", keep.Name, $"{Now()}, ended by {keep.Who}");
            _log.Info("{Who} ended the maintenance {Name}", keep.Who, keep.Name);
            return $"{keep.Name} will not recur. A window in progress keeps muting alerts until it ends: "
                + "`Seed maintenance` lists the affected nodes, and `Seed maintenance NODE --for 0s` ends it for one";
        }

        var rules = _file.Add("maintenance", keep.Name, HoconReader.Read(keep.Maintenance, keep.Name), $"{Now()}, {keep.Who}");
        _log.Info("{Who} added the maintenance {Name}", keep.Who, keep.Name);
        var nowMs = _needs.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var next = rules.Maintenance.Single(m => m.Name == keep.Name).ToProto(nowMs);
        return next.FromMs == 0
            ? $"{keep.Name} is in {_needs.RulesFile}, but there is no such day to come"
            : next.FromMs <= nowMs ? $"{keep.Name} is in {_needs.RulesFile}; it is in progress until {TimestampFormat.Time(next.ToMs)} UTC"
            : $"{keep.Name} is in {_needs.RulesFile}; it starts at {TimestampFormat.Time(next.FromMs)} UTC and ends at {TimestampFormat.Time(next.ToMs)}";
    }

    private async Task<string> TestAsync(TestReceiver test)
    {
        var receivers = test.Receiver.Length > 0
            ? new HoconObject([new(test.Name, ReceiverLimits.Read(test.Name, test.Receiver))], new HoconOrigin(test.Name, 1, 1))
            : HoconFile.Read(_needs.RulesFile, _needs.Variable).Find(["receivers"]);
        var all = ReceiverSet.Read(receivers, _channels).ByName;
        var receiver = all.GetValueOrDefault(test.Name)
            ?? throw new UserError($"there is no receiver {test.Name}{DidYouMean.Hint(test.Name, all.Keys)}");
        var delivery = await receiver.TryAsync(TestNotification.For(test.Name, _needs.Time, _needs.Dice), _channels).ConfigureAwait(false);
        await receiver.Channel.LeaveAsync().ConfigureAwait(false);
        return delivery.Outcome == DeliveryOutcome.Delivered
            ? $"the message was taken: {receiver.Channel.Where}"
            : throw new UserError($"{receiver.Channel.Where}: {delivery.Status ?? delivery.Why}");
    }

    private async Task<string> MakeAsync(MakeToken make)
    {
        var role = make.Role.Length > 0 ? make.Role : PeerRoles.Agent;
        if (role is not (PeerRoles.Agent or PeerRoles.Dashboard))
        {
            throw new UserError(
                "from here a token is for an agent or a dashboard; others are made by Seed token create, on the seed's machine");
        }

        var time = TimeSpan.FromMilliseconds(make.ForMs);
        if (time <= TimeSpan.Zero || time > LongestToken)
        {
            throw new UserError($"a token may be used for up to {LongestToken.TotalDays:0} days");
        }

        var remarks = new List<string>();
        var wish = new TokenRequest(role, make.Names.Length > 0 ? make.Names : "*", 1, time);
        var line = await JoinLine.MakeAsync(_needs.Folder, _needs.Settings, _needs.Time, wish, remarks.Add).ConfigureAwait(false);
        _log.Info("{Who} made a token for {Role}", make.Who, PeerRoles.Called(role));
        return string.Join('\n', remarks.Prepend(line));
    }

    private string Now() => _needs.Time.GetUtcNow().ToString("yyyy-MM-dd HH:mm'Z'", CultureInfo.InvariantCulture);
}
