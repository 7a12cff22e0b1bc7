using ClusterMonitor.Simulation.Faults;
using SeedLoad = ClusterMonitor.Hosting.Links.SeedLoad;

namespace ClusterMonitor.Simulation.Tests;

/// <summary>Injects incidents of random length and independently tracks the downtime expected in the history.</summary>
internal sealed class OutageScenarios(Fleet fleet)
{
    public const string Site = "shop";

    private const long BacklogMs = 4_000;

    private string _scenario = "";

    public List<(string Name, long FromMs, long ToMs, string Scenario)> Outages { get; } = [];

    public List<(string Scenario, long FromMs)> Played { get; } = [];

    public long NowMs => fleet.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private string[] AllAgents => [.. fleet.AgentHosts];

    public void PlayAll() => Play(
    [
        AgentCrashes, AllHostsLosePower, AllHostsFreeze, AllHostsArePaused, AllHostsArePausedWithTheirClocks, RackIsCutOff,
        HostRebootsCleanly, HostIsShutDown, ShutdownSpansSeedRestart, HostIsShutDownWithoutSeed, PowerCutIncludesSeed,
        HostCrashesTwiceWithoutSeed, SeedRestarts, SeedIsCutOff, SeedIsCutOffAndRestarted, HostCrashesWhileSeedIsCutOff, SeedSleeps,
        SeedIsStarved, SeedIsSlow, SeedDelaysConnections, SiteFails, SiteOutageSpansSeedRestart, SiteFailsWithoutSeed,
    ]);

    /// <summary>Plays the scenarios in which an agent on the seed's host keeps probing after all other agents are lost.</summary>
    public void PlayWithLocalAgent()
    {
        fleet.StartLocalAgent();
        Play([SeedIsCutOff, SiteFails, SiteLosesPowerWithItsHosts, SiteIsPausedWithItsHosts, AllHostsLosePower, SeedIsSlow]);
    }

    private void Play(Action[] scenarios)
    {
        fleet.Rng.Shuffle(scenarios);
        Wait(20, 30);
        foreach (var scenario in scenarios)
        {
            _scenario = scenario.Method.Name;
            Played.Add((_scenario, NowMs));
            scenario();
            Wait(70, 80);
        }
    }

    private void AgentCrashes()
    {
        var host = fleet.PickAgent();
        fleet.Kill(host);
        Record([host], WaitAWhile);
        fleet.Start(host);
    }

    private void AllHostsLosePower() => WithoutPower(AllAgents, WaitAWhile);

    private void AllHostsFreeze() => Freeze(() => { });

    private void Freeze(Action beforeResume)
    {
        foreach (var host in AllAgents)
        {
            fleet.GetProcess(host).Pause();
        }

        Record(AllAgents, WaitAWhile);
        beforeResume();
        foreach (var host in AllAgents)
        {
            fleet.GetProcess(host).Resume();
        }
    }

    /// <summary>A hypervisor stops the monotonic clock, so the agent does not count the samples that it misses.</summary>
    private void AllHostsArePaused()
    {
        var start = fleet.Time.Elapsed;
        Freeze(() =>
        {
            foreach (var host in AllAgents)
            {
                fleet.GetProcess(host).SuspendedTime += fleet.Time.Elapsed - start;
            }
        });
    }

    /// <summary>The wall clocks stop too, so the samples have no gap until the clocks are set.</summary>
    private void AllHostsArePausedWithTheirClocks()
    {
        var start = fleet.Time.Elapsed;
        Freeze(() =>
        {
            foreach (var host in AllAgents)
            {
                fleet.GetProcess(host).SuspendedTime += fleet.Time.Elapsed - start;
                fleet.GetWallClock(host).Offset -= fleet.Time.Elapsed - start;
            }
        });
        Wait(40, 60);
        foreach (var host in AllAgents)
        {
            fleet.GetWallClock(host).Offset = TimeSpan.Zero;
        }
    }

    private void RackIsCutOff() => Record(AllAgents[1..], () => WithoutNetwork(AllAgents[1..], WaitAWhile));

    private void HostRebootsCleanly() => WhileShutDown(fleet.PickAgent(), () => Wait(10, 280));

    private void HostIsShutDown() => RecordShutdown(() => Wait(310, 400));

    private void ShutdownSpansSeedRestart() => RecordShutdown(() =>
    {
        Wait(10, 200);
        WithoutSeed(() => Wait(150, 200));
        Wait(150, 200);
    });

    private void HostIsShutDownWithoutSeed() => WithoutSeed(() =>
    {
        WaitAWhile();
        HostIsShutDown();
        WaitAWhile();
    });

    private void PowerCutIncludesSeed() => WithoutSeed(() =>
    {
        AllHostsLosePower();
        Wait(0, 20);
    });

    private void HostCrashesTwiceWithoutSeed() => WithoutSeed(() =>
    {
        var host = fleet.PickAgent();
        CrashLater(host);
        CrashLater(host);
    });

    private void SeedRestarts() => WithoutSeed(WaitAWhile);

    private void SeedIsCutOff()
    {
        fleet.IsSeedCutOff = true;
        WithoutNetwork(AllAgents, WaitAWhile);
        fleet.IsSeedCutOff = false;
    }

    private void SeedIsCutOffAndRestarted() => WithoutNetwork(AllAgents, () =>
    {
        WaitAWhile();
        SeedRestarts();
        Wait(0, 60);
    });

    /// <summary>The samples from before the crash are lost with the agent, so nothing excuses that time.</summary>
    private void HostCrashesWhileSeedIsCutOff() => WithoutNetwork(AllAgents, () =>
    {
        var host = fleet.PickAgent();
        Record([host], () =>
        {
            WaitAWhile();
            fleet.Kill(host);
            WaitAWhile();
        });
        Boot(host);
        Wait(10, 30);
    });

    private void SeedSleeps()
    {
        var start = fleet.Time.Elapsed;
        fleet.Seed.Process.Pause();
        WaitAWhile();
        fleet.Seed.Process.SuspendedTime += fleet.Time.Elapsed - start;
        fleet.Seed.Process.Resume();
    }

    /// <summary>The seed runs intermittently. <see cref="CombinationTests"/> adds real outages to this.</summary>
    private void SeedIsStarved()
    {
        for (var i = 0; i < 8; i++)
        {
            fleet.Seed.Process.Pause();
            Wait(2, 5);
            fleet.Seed.Process.Resume();
            Wait(1, 5);
        }
    }

    /// <summary>A crash and a hang are outages at any load.</summary>
    private void SeedIsSlow()
    {
        SetSeedLoad(new SeedLoad(BacklogMs, DelaysConnections: false));
        WaitAWhile();
        fleet.Kill(AllAgents[0]);
        fleet.GetProcess(AllAgents[1]).Pause();
        Record([AllAgents[0]], () =>
        {
            // The backlog is simulated as latency, so the last heartbeats of the hung agent are still on their way.
            fleet.Run(TimeSpan.FromMilliseconds(BacklogMs));
            Record([AllAgents[1]], WaitAWhile);
        });
        SetSeedLoad(default);
        fleet.Start(AllAgents[0]);
        fleet.GetProcess(AllAgents[1]).Resume();
    }

    /// <summary>Three agents cannot reconnect, after a restart that was announced, a reset connection and a crash.</summary>
    private void SeedDelaysConnections()
    {
        SetSeedLoad(new SeedLoad(BacklogMs, DelaysConnections: true));
        Wait(5, 20);
        fleet.GetAgent(AllAgents[0]).System.Terminate("no response");
        fleet.GetAgent(AllAgents[1]).System.Link.Close("connection reset by peer");
        fleet.Kill(AllAgents[2]);
        Record([AllAgents[2]], WaitAWhile);
        fleet.Start(AllAgents[2]);
        WaitAWhile();
        SetSeedLoad(default);
    }

    private void SetSeedLoad(SeedLoad load)
    {
        fleet.SeedLoad = load;
        foreach (var host in AllAgents)
        {
            fleet.Network.SetExtraLatency(host, Fleet.SeedHost, load.DelayMs);
        }
    }

    private void SiteLosesPowerWithItsHosts() => WithoutSite(AllHostsLosePower);

    private void SiteIsPausedWithItsHosts() => WithoutSite(AllHostsArePaused);

    private void SiteFails() => WithoutSite(WaitAWhile);

    private void SiteOutageSpansSeedRestart() => WithoutSite(() =>
    {
        Wait(7, 30);
        WithoutSeed(() => Wait(5, 60));
        Wait(40, 60);
    });

    private void SiteFailsWithoutSeed()
    {
        fleet.Kill(Fleet.SeedHost);
        WaitAWhile();
        WithoutSite(() =>
        {
            WaitAWhile();
            fleet.Start(Fleet.SeedHost);
            Wait(40, 60);
        });
    }

    private void CrashLater(string host)
    {
        WaitAWhile();
        WithoutPower([host], WaitAWhile);
        Wait(0, 30);
    }

    private void RecordShutdown(Action during)
    {
        var host = fleet.PickAgent();
        Record([host], () => WhileShutDown(host, during));
    }

    private void WhileShutDown(string host, Action during)
    {
        fleet.GetAgent(host).State.StopSampling();
        fleet.GetAgent(host).System.Link.Close(Link.GoodbyeReason);
        fleet.Kill(host);
        during();
        Boot(host);
    }

    private void WithoutPower(string[] hosts, Action during)
    {
        WithoutNetwork(hosts, () =>
        {
            foreach (var host in hosts)
            {
                fleet.Kill(host);
            }

            Record(hosts, during);
        });
        foreach (var host in hosts)
        {
            Boot(host);
        }
    }

    private void WithoutNetwork(string[] hosts, Action during)
    {
        foreach (var host in hosts)
        {
            fleet.Network.Partition(host, Fleet.SeedHost);
            fleet.Network.Partition(Fleet.SeedHost, host);
        }

        during();
        foreach (var host in hosts)
        {
            fleet.Network.Heal(host, Fleet.SeedHost);
            fleet.Network.Heal(Fleet.SeedHost, host);
        }
    }

    private void WithoutSeed(Action during)
    {
        fleet.Kill(Fleet.SeedHost);
        during();
        fleet.Start(Fleet.SeedHost);
    }

    private void WithoutSite(Action during)
    {
        fleet.IsSiteUp = false;
        Record([Site], during);
        fleet.IsSiteUp = true;
    }

    private void Boot(string host)
    {
        fleet.GetMachine(host).BootedAt = fleet.Time.Elapsed;
        fleet.Start(host);
    }

    private void Record(string[] names, Action outage)
    {
        var fromMs = NowMs;
        outage();
        Outages.AddRange(names.Select(name => (name, fromMs, NowMs, _scenario)));
    }

    private void WaitAWhile() => Wait(20, 120);

    private void Wait(int minSeconds, int maxSeconds) =>
        fleet.Run(TimeSpan.FromMilliseconds(fleet.Rng.Next(minSeconds * 1000, maxSeconds * 1000)));
}
