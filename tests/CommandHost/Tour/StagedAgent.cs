using System.Collections.Immutable;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Net;
using ClusterMonitor.Hosting.Settings;
using ClusterMonitor.Messages;
using ClusterMonitor.NodeAgent.Buffering;
using ClusterMonitor.NodeAgent.Changes;
using ClusterMonitor.NodeAgent.Checks;
using ClusterMonitor.NodeAgent.Collectors.Jobs;
using ClusterMonitor.NodeAgent.Host;
using ClusterMonitor.NodeAgent.Profile;
using ClusterMonitor.NodeAgent.Sampling;
using Hocon;

namespace ClusterMonitor.CommandHost.Tour;

/// <summary>Runs a real agent on a <see cref="StagedMachine"/>. Its probes return fixed results without using the network.</summary>
internal static class StagedAgent
{
    public static async Task RunAsync(string seed, string data, string name)
    {
        var time = TimeProvider.System;
        var random = new Random();
        var machine = new StagedMachine(name, time);
        var labels = ImmutableSortedDictionary<string, string>.Empty.Add("role", name.Split('-')[0]).Add("site", "fra1");
        var profile = new AgentProfile(
            AgentIdentity.NewNodeId(random),
            name,
            AgentIdentity.NewIncarnation(random),
            time.GetUtcNow().ToUnixTimeMilliseconds(),
            ProgramContext.Version,
            machine.GetMachineInfo(),
            labels);
        var jobs = new JobRegistry(null, time, Console.Error.WriteLine);
        Directory.CreateDirectory(data);
        var eventFile = new HostEventFile(Path.Combine(data, HostEventFile.FileName), Console.Error.WriteLine);
        var events = new HostEventRecorder(machine, jobs, eventFile, interruption: null, time);
        if (name == TourNodes.Database)
        {
            jobs.Report("nightly-backup-to-object-storage", isStart: false, exitCode: 1, 754_000, "upload failed: bucket over quota");
            jobs.Report("vacuum", isStart: false, exitCode: 0, 41_000, "");
        }

        using var state = new AgentState(profile, new StagedSampleSource(name), new Outbox(new OutboxLimits()))
        {
            Machine = machine,
            Jobs = jobs,
            Events = events,
            Applications = machine.CreateApplicationTable(),
            KubernetesObjects = machine.CreateKubernetesTable(),
            CheckRunner = new AgentCheckRunner(task => Task.FromResult(Probe(task, time)), time),
        };
        var settings = SettingsLoader.Load(new Dictionary<string, string>(), HoconObject.Empty);
        var address = new HostPort("127.0.0.1", int.Parse(seed, System.Globalization.CultureInfo.InvariantCulture));
        var options = new AgentOptions([address], name, labels, new DataFolder(data), settings);
        await new AgentHost(options, state, new AgentEnvironment(time, random, Log: null)).RunAsync(CancellationToken.None);
    }

    private static CheckResult Probe(CheckTask task, TimeProvider time)
    {
        var isFailing = task.Target.Contains("checkout", StringComparison.Ordinal);
        return new CheckResult
        {
            Check = task.Check,
            Revision = task.Revision,
            TimeMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
            Outcome = isFailing ? CheckOutcome.Failed : CheckOutcome.Passed,
            Reason = isFailing ? "HTTP 502 Bad Gateway" : "",
            Phases = new() { DnsUs = 1200, ConnectUs = 8400, TlsUs = 21_000, FirstByteUs = 48_000, TotalUs = 81_000 },
        };
    }
}
