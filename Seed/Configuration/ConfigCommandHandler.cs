using ClusterMonitor.Seed.Alerts.Rules;
using ClusterMonitor.Seed.Certificates;
using ClusterMonitor.Seed.Configuration.Store;
using ClusterMonitor.Seed.Notifications;

namespace ClusterMonitor.Seed.Configuration;

internal sealed record ConfigCommandDependencies(
    DataFolder Folder,
    MonitorSettings Settings,
    string RulesFile,
    Func<string, string?> GetEnvironmentVariable,
    TimeProvider Time,
    Random Random)
{
    public required ICanTell Peers { get; init; }

    public required IConfigSource Config { get; init; }
}

/// <summary>
/// Applies configuration changes from dashboards. Changes are written to the same files that users edit manually or through CLI commands.
/// </summary>
internal sealed class ConfigCommandHandler : ReceiveActor
{
    private static readonly TimeSpan MaxTokenLifetime = TimeSpan.FromDays(30);

    private readonly ConfigCommandDependencies _dependencies;
    private readonly ChannelDependencies _channelDependencies;
    private readonly RulesFileWriter _rulesWriter;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly SortedSet<string> _reachablePeers = new(StringComparer.Ordinal);
    private IReadOnlyList<string> _knownPeers = [];

    public ConfigCommandHandler(ConfigCommandDependencies dependencies)
    {
        _dependencies = dependencies;
        _channelDependencies = new ChannelDependencies(dependencies.Time, dependencies.GetEnvironmentVariable)
            .WithSettings(dependencies.Settings);
        _rulesWriter = new RulesFileWriter(
            dependencies.RulesFile, dependencies.GetEnvironmentVariable, _channelDependencies, dependencies.Config);
        Receive<KeepRule>(request => Respond(() => Task.FromResult(Save(request) + ReplicateToPeers(request))));
        Receive<KeepReceiver>(request => Respond(() => Task.FromResult(Save(request) + ReplicateToPeers(request))));
        Receive<KeepMaintenance>(request => Respond(() => Task.FromResult(Save(request) + ReplicateToPeers(request))));
        Receive<PeerMessage>(peerMessage => ApplyPeerChange(peerMessage));
        Receive<PeerConnected>(peer => _reachablePeers.Add(peer.Name));
        Receive<PeerDisconnected>(peer => _reachablePeers.Remove(peer.Name));
        Receive<SeedsKnown>(known => _knownPeers = [.. known.Others.Select(o => o.Name)]);
        Receive<TestReceiver>(request => Respond(() => TestReceiverAsync(request)));
        Receive<MakeToken>(request => Respond(() => CreateTokenAsync(request)));
    }

    private void Respond(Func<Task<string>> action)
    {
        InvokeAsync().PipeTo(Sender, Self, text => new OperatorDone { Text = text }, e => new QueryRefused { Text = FormatError(e) });

        async Task<string> InvokeAsync() => await action().ConfigureAwait(false); // Converts synchronous exceptions to a faulted task.
    }

    private static string FormatError(Exception e) => e switch
    {
        AggregateException { InnerException: { } inner } => FormatError(inner),
        UserError or HoconException => e.Message,
        _ => $"request failed on the seed: {e.Message}",
    };

    /// <summary>
    /// Sends a change to all other seeds, because each seed reads its own rules file and any seed may have to send notifications.
    /// </summary>
    /// <returns>A suffix for the response that lists the reachable and unreachable seeds.</returns>
    private string ReplicateToPeers(IMessage request)
    {
        _dependencies.Peers.Tell(new SendToPeers(request), Self);
        var unreachable = _knownPeers.Except(_reachablePeers).ToList();
        return (_reachablePeers.Count == 0 ? "" : $". Replicated to {string.Join(" and ", _reachablePeers)}")
            + (unreachable.Count == 0 ? "" : $". Cannot reach {string.Join(" and ", unreachable)}; copy the change manually");
    }

    private void ApplyPeerChange(PeerMessage peerMessage)
    {
        try
        {
            _ = peerMessage.Message switch
            {
                KeepRule rule => Save(rule),
                KeepReceiver receiver => Save(receiver),
                KeepMaintenance maintenance => Save(maintenance),
                _ => "",
            };
        }
        catch (Exception e) when (e is UserError or HoconException)
        {
            _log.Warning("Failed to apply a configuration change from seed {Seed}: {Error}", peerMessage.Name, e.Message);
        }
    }

    private string Save(KeepRule request)
    {
        var block = HoconReader.Read(request.Rule, request.Name);
        RuleReader.Read(request.Name, block);
        var rules = _rulesWriter.Add(
            "rules",
            request.Name,
            block,
            $"{FormatCurrentTime()}, added by {request.Who} from the dashboard{(request.Remark.Length > 0 ? $": {request.Remark}" : "")}");
        _log.Info("User {User} added rule {Rule}", request.Who, request.Name);
        return $"Added rule {request.Name} to {_dependencies.RulesFile}; the rule is now active"
            + (rules.Receivers.IsEmpty ? ". Add a receiver to get notifications" : "");
    }

    private string Save(KeepReceiver request)
    {
        _rulesWriter.Add("receivers", request.Name, RemoteReceiverPolicy.ParseAndValidate(
            request.Name, request.Receiver), $"{FormatCurrentTime()}, added by {request.Who} from the dashboard");
        _log.Info("User {User} added receiver {Receiver}", request.Who, request.Name);
        return $"Added receiver {request.Name} to {_dependencies.RulesFile}; the receiver is now active";
    }

    private string Save(KeepMaintenance request)
    {
        if (request.Maintenance.Length == 0)
        {
            _rulesWriter.Remove("maintenance", request.Name, $"{FormatCurrentTime()}, removed by {request.Who}");
            _log.Info("User {User} removed recurring maintenance {Name}", request.Who, request.Name);
            return $"Removed recurring maintenance {request.Name}. An active window suppresses alerts until it ends. "
                + "Run `Seed maintenance` to list the affected nodes, or `Seed maintenance NODE --for 0s` to end the window for a node";
        }

        var rules = _rulesWriter.Add("maintenance", request.Name, HoconReader.Read(
            request.Maintenance, request.Name), $"{FormatCurrentTime()}, added by {request.Who}");
        _log.Info("User {User} added recurring maintenance {Name}", request.Who, request.Name);
        var nowMs = _dependencies.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var nextWindow = rules.MaintenanceSchedules.Single(m => m.Name == request.Name).ToProto(nowMs);
        return nextWindow.FromMs == 0
            ? $"Added maintenance {request.Name} to {_dependencies.RulesFile}, but the schedule has no upcoming window"
            : nextWindow.FromMs <= nowMs
                ? $"Added maintenance {request.Name} to {_dependencies.RulesFile}; "
                    + $"the current window ends at {TimestampFormat.Format(nextWindow.ToMs)} UTC"
            : $"Added maintenance {request.Name} to {_dependencies.RulesFile}; "
                + $"the next window is from {TimestampFormat.Format(nextWindow.FromMs)} to {TimestampFormat.Format(nextWindow.ToMs)} UTC";
    }

    private async Task<string> TestReceiverAsync(TestReceiver request)
    {
        var receivers = request.Receiver.Length > 0
            ? new HoconObject([new(request.Name, RemoteReceiverPolicy.ParseAndValidate(request.Name, request.Receiver))], new HoconOrigin(
                request.Name, 1, 1))
            : HoconFile.Read(_dependencies.RulesFile, _dependencies.GetEnvironmentVariable).Find(["receivers"]);
        var receiversByName = ReceiverSet.Read(receivers, _channelDependencies).ByName;
        var receiver = receiversByName.GetValueOrDefault(request.Name)
            ?? throw new UserError($"receiver {request.Name} not found{SpellingSuggester.FormatHint(request.Name, receiversByName.Keys)}");
        var delivery = await receiver.TrySendAsync(
            TestNotificationFactory.Create(request.Name, _dependencies.Time, _dependencies.Random), _channelDependencies)
            .ConfigureAwait(false);
        await receiver.Channel.DisconnectAsync().ConfigureAwait(false);
        return delivery.Outcome == DeliveryOutcome.Delivered
            ? $"Test notification delivered: {receiver.Channel.Destination}"
            : throw new UserError(
                $"test notification failed ({receiver.Channel.Destination}): {delivery.RedactedReason ?? delivery.Reason}");
    }

    private async Task<string> CreateTokenAsync(MakeToken request)
    {
        var role = request.Role.Length > 0 ? request.Role : PeerRoles.Agent;
        if (role is not (PeerRoles.Agent or PeerRoles.Dashboard))
        {
            throw new UserError(
                "only agent and dashboard tokens can be created remotely; for other roles, run `Seed token create` on the seed host");
        }

        var lifetime = TimeSpan.FromMilliseconds(request.ForMs);
        if (lifetime <= TimeSpan.Zero || lifetime > MaxTokenLifetime)
        {
            throw new UserError($"token lifetime must be positive and at most {MaxTokenLifetime.TotalDays:0} days");
        }

        var notes = new List<string>();
        var tokenRequest = new TokenRequest(role, request.Names.Length > 0 ? request.Names : "*", 1, lifetime);
        var joinCommand = await JoinCommandFactory.CreateAsync(
            _dependencies.Folder, _dependencies.Settings, _dependencies.Time, tokenRequest, notes.Add).ConfigureAwait(false);
        _log.Info("User {User} created a join token for {Role}", request.Who, PeerRoles.FormatWithArticle(role));
        return string.Join('\n', notes.Prepend(joinCommand));
    }

    private string FormatCurrentTime() => _dependencies.Time.GetUtcNow().ToString("yyyy-MM-dd HH:mm'Z'", CultureInfo.InvariantCulture);
}
