using System.Collections.Immutable;
using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Rules;
using Hocon;

namespace Fleets.Programs;

/// <summary>
/// The way to somebody on call. It outlives the seed. One message in eight is refused for the moment, and one in eight arrives without the
/// seed being told so:
/// that one comes again, under the same key. What comes after a failure is taken.
/// </summary>
internal sealed class Pager(Fleet fleet, Random dice) : IChannel
{
    private bool _failed;

    public string Where => "whoever is on call";

    public Task<Delivery> SendAsync(Notification notification, SecretRedactor vault, CancellationToken token)
    {
        var answer = new TaskCompletionSource<Delivery>();
        var luck = _failed ? Luck.Taken : (Luck)dice.Next(8);
        _failed = luck is Luck.Refused or Luck.Unanswered;
        fleet.Time.After(TimeSpan.FromMilliseconds(dice.Next(20, 2000)), () =>
        {
            if (luck != Luck.Refused && !(fleet.Plan.Sabotage == Sabotage.PagesGetLost && dice.Next(4) == 0))
            {
                var alert = notification.Alerts.Single();
                fleet.Story.Add(new Paged(
                    fleet.Time.Elapsed,
                    alert.Node,
                    notification.Key,
                    alert.Id,
                    notification.Kind == NotificationKind.Resolved,
                    luck != Luck.Unanswered));
            }

            answer.SetResult(luck is Luck.Refused or Luck.Unanswered ? Delivery.Retry($"{luck}") : Delivery.Delivered());
        });
        return answer.Task;
    }

    /// <summary>Whatever is none of these is taken too.</summary>
    private enum Luck
    {
        Refused,
        Unanswered,
        Taken,
    }
}

/// <summary>Whoever is on call hears of each node that does not answer, by a message of its own.</summary>
internal sealed class PagerRules(Pager pager) : IRulesFile
{
    private const string Text =
        """
        rules.node-unreachable { state = [unreachable, down], for = 10s, clear-for = 5s, severity = critical, text = "{node} is {state}: {reason}" }
        grouping { by = [node], interval = 5s }
        flapping { fires = 100 }
        receivers.on-call { type = command, run = [true] }
        routes = [ { receivers = on-call } ]
        """;

    private bool _isRead;

    public RuleSet Default => RuleSet.Empty;

    public void Anew() => _isRead = false;

    public RuleSet? Changed()
    {
        if (_isRead)
        {
            return null;
        }

        _isRead = true;
        var receiver = new Receiver("on-call", "simulated", pager, TimeSpan.FromSeconds(30));
        return RuleSetReader.Read(HoconReader.Read(Text, "rules.conf")) with
        {
            Channels = new ReceiverSet(ImmutableSortedDictionary<string, Receiver>.Empty.Add(receiver.Name, receiver)),
        };
    }
}
