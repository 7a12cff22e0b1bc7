using ClusterMonitor.Seed.Membership;
using Fleets.Programs;

namespace Fleets.World;

/// <summary>
/// Who is a member of the cluster that a seed's process founded, as its leader sees it. It tells membership what the listener to a real
/// cluster would, with the delays that the programs' configuration gives that one: it speaks late of who is silent, and never takes anybody
/// out by itself.
/// </summary>
internal sealed class ClusterTable(Fleet fleet, SeedProgram seed)
{
    private static readonly TimeSpan LeaderActs = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(12);

    private readonly Dictionary<Address, Member> _members = [];
    private readonly HashSet<AgentSystem> _removed = [];
    private Action<object>? _tell;

    /// <summary>Membership listens from now on: it hears first how things are.</summary>
    public void Subscribe(Action<object> tell)
    {
        _tell = tell;
        foreach (var (address, member) in _members)
        {
            tell(new MemberStatusChanged(address, member.Status, IsSeed: false));
        }
    }

    /// <returns>Whether it is a member.</returns>
    public bool Join(AgentSystem system)
    {
        if (_members.TryGetValue(system.Address, out var member))
        {
            if (member.System == system)
            {
                return true;
            }

            // Who had this address before is gone.
            Down(system.Address);
            return false;
        }

        if (!_removed.Contains(system))
        {
            _members.Add(system.Address, member = new Member(system) { HeardAt = fleet.Time.Elapsed });
            Say(member, MemberStatus.Joining);
            seed.Machine.After(LeaderActs, () => Say(member, MemberStatus.Up));
        }

        return false;
    }

    /// <summary>Takes a member out; it is gone when the leader has acted.</summary>
    public void Down(Address address)
    {
        if (_members.TryGetValue(address, out var member) && member.Status != MemberStatus.Down)
        {
            Say(member, MemberStatus.Down);
            _removed.Add(member.System);
            seed.Machine.After(LeaderActs, () =>
            {
                _members.Remove(address);
                _tell?.Invoke(new MemberStatusChanged(address, MemberStatus.Removed, IsSeed: false));
            });
        }
    }

    /// <summary>Each second: who has been silent for long, who is heard again, and who is to hear that it is out.</summary>
    public bool Look()
    {
        foreach (var (address, member) in _members)
        {
            var silent = !member.System.Link.IsOpen || member.System.Link.Silence > TimeSpan.FromSeconds(2);
            member.HeardAt = silent ? member.HeardAt : fleet.Time.Elapsed;
            var isUnreachable = fleet.Time.Elapsed - member.HeardAt > Pause;
            if (isUnreachable != member.IsUnreachable)
            {
                member.IsUnreachable = isUnreachable;
                _tell?.Invoke(new ReachabilityChanged(address, IsReachable: !isUnreachable));
            }
        }

        foreach (var system in _removed.Where(s => s.Link.IsWhole).ToList())
        {
            _removed.Remove(system);
            system.End("it is no longer a member of the cluster");
        }

        return !seed.Machine.IsDead;
    }

    private void Say(Member member, MemberStatus status)
    {
        if (member.Status != MemberStatus.Down)
        {
            member.Status = status;
            _tell?.Invoke(new MemberStatusChanged(member.System.Address, status, IsSeed: false));
        }
    }

    private sealed class Member(AgentSystem system)
    {
        public AgentSystem System => system;

        public MemberStatus Status { get; set; }
        public TimeSpan HeardAt { get; set; }
        public bool IsUnreachable { get; set; }
    }
}
