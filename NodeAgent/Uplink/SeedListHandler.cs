using ClusterMonitor.NodeAgent.Sampling;

namespace ClusterMonitor.NodeAgent.Uplink;

/// <summary>Applies what a seed reports about its own address and about other seeds.</summary>
internal sealed class SeedListHandler(AgentState state, UplinkSettings settings, UplinkLog log)
{
    /// <returns>True if the agent has accepted a new address for the seed.</returns>
    public bool Apply(KnownSeeds known)
    {
        state.Seeds.Update(seeds => seeds.Apply(known));
        if (state.Seeds.Current.IsMissingTunnels(known))
        {
            log.LogOnce(
                "This agent connects through a URL and may not reach the other seeds; list the URL of each seed in monitor.agent.seeds",
                isWarning: true);
        }

        if (HostPort.TryParse(known.MoveTo, null, out var target, out _))
        {
            settings.OnRedirect(target);
        }

        return AcceptAddress(known.AnnouncedAddress);
    }

    private bool AcceptAddress(string text)
    {
        if (state.SeedAddressSource == SeedAddressSource.Configured || !HostPort.TryParseSeed(text, null, out var address, out _))
        {
            return false;
        }

        var previous = state.Seeds.Current.GetAnnouncedAddress(settings.SeedKey);
        state.Seeds.Update(seeds => seeds.WithAnnouncedAddress(settings.SeedKey, address, settings.DialedAddress));
        if (state.Seeds.Current.GetAnnouncedAddress(settings.SeedKey) == previous)
        {
            return false;
        }

        log.LogOnce($"The seed at {settings.DialedAddress} announced the address {address}; new connections try it first");
        return true;
    }
}
