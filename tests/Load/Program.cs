using System.CommandLine;
using ClusterMonitor.Benchmarks;
using ClusterMonitor.Hosting;
using ClusterMonitor.Hosting.CommandLine;
using ClusterMonitor.Hosting.Files;
using ClusterMonitor.Hosting.Logging;
using ClusterMonitor.Load;
using ClusterMonitor.Load.Light;

// Usage: Load --seed HOST:PORT --data DIR --nodes N [--metrics 120] [--seconds S]
var context = ProgramContext.FromCurrentProcess("Load", TimeProvider.System, new Random());
var runner = new ProgramRunner(context, "Generate load by running many agents with synthetic metrics in one process");
runner.Root.AddListOption("--seed", "monitor.agent.seeds", "HOST:PORT", "Seed to report to", OptionValidators.ValidateAddress);
runner.Root.AddOption("--token", "monitor.agent.token", "TOKEN", "Fleet token with which each agent joins", _ => null);
var command = runner.Root.Command;
var nodes = command.Add("--nodes", "N", "Number of agents", 10);
var metrics = command.Add("--metrics", "N", "Approximate number of series per agent", 120);
var seconds = command.Add("--seconds", "S", "Duration in seconds, or 0 to run until interrupted", 0);
var randomSeed = command.Add("--random-seed", "N", "Random seed for generating nodes", 1);
var prefix = command.Add("--prefix", "TEXT", "Prefix for node names", "load");
var probe = new Option<bool>("--probe")
{
    Description = "Name the first agent 'probe' and encode the sample time in its load average as 100 + (Unix seconds mod 900)",
};
command.Add(probe);
var hostHealth = new Option<bool>("--host-health") { Description = "Add the series of the rules for host faults to live samples" };
command.Add(hostHealth);
var programs = new Option<bool>("--programs") { Description = "Add the series of 100 programs that come and go to live samples" };
command.Add(programs);
var logAgents = new Option<bool>("--log-agents") { Description = "Write the log of every agent to standard error" };
command.Add(logAgents);
var flood = command.Add("--flood", "N", "Live samples per second sent by the first agent, or 0 for the normal rate", 0);
var samples = new Option<string?>("--samples")
{
    HelpName = "FILE",
    Description = "Log every sample and ack to a file; load averages are encoded as for --probe, offset by 0.01 per node",
};
command.Add(samples);
var backlog = command.Add("--backlog", "S", "Initial backlog of unsent samples per agent, in seconds", 0);
var backlogBlock = command.Add("--backlog-block", "S", "Block length of the backlog of light agents", BlockLength.MaxSeconds);
var recording = new Option<string?>("--recording") { HelpName = "FILE", Description = "Take the backlog from bench/record-node.py output" };
command.Add(recording);
var recordingStart = command.Add("--recording-start", "S", "Unix time of the first sample of the recorded backlog", 0);
var light = new Option<bool>("--light")
{
    Description = "Run agents without actor systems, at a fraction of the cost; --samples then names a JSON file with a summary per agent",
};
command.Add(light);
QueryBenchmarkCommand.Add(runner);
WatchBenchmarkCommand.Add(runner);
runner.Root.SetHandler(async run =>
{
    var seeds = run.Settings.GetSeedAddresses("monitor.agent.seeds", 4053);
    if (seeds.Count == 0)
    {
        throw new UsageError("no seed configured; specify --seed HOST:PORT");
    }

    var duration = run.Arguments.GetValue(seconds);
    var loadOptions = new LoadOptions(
        seeds,
        new DataFolder(run.Settings.GetString("monitor.data")),
        run.Settings,
        run.Arguments.GetValue(nodes),
        run.Arguments.GetValue(metrics),
        duration == 0 ? null : TimeSpan.FromSeconds(duration),
        run.Arguments.GetValue(prefix)!,
        run.Arguments.GetValue(randomSeed),
        run.Arguments.GetValue(probe),
        run.Arguments.GetValue(flood))
    {
        SampleFile = run.Arguments.GetValue(samples),
        LogsAgents = run.Arguments.GetValue(logAgents),
        HasHostHealth = run.Arguments.GetValue(hostHealth),
        HasPrograms = run.Arguments.GetValue(programs),
        BacklogSeconds = run.Arguments.GetValue(backlog),
        BacklogBlockSeconds = run.Arguments.GetValue(backlogBlock),
        Recording = run.Arguments.GetValue(recording) is { } file
            ? (SeriesSource.Load(file), run.Arguments.GetValue(recordingStart))
            : null,
    };
    using var stop = new CancellationTokenSource();
    using var signals = new ProgramSignals(_ => stop.Cancel());
    using var log = ProgramLog.CreateForStandardError(run.Context, run.Settings);
    if (run.Arguments.GetValue(light))
    {
        stop.CancelAfter(loadOptions.Duration ?? Timeout.InfiniteTimeSpan);
        await run.Context.Out.WriteLineAsync(await new LightFleet(loadOptions, run.Context.Time).RunAsync(stop.Token));
        return ExitCodes.Success;
    }

    await run.Context.Out.WriteLineAsync(await new LoadGenerator(loadOptions, run.Context, run.Context.Time, log).RunAsync(stop.Token));
    return ExitCodes.Success;
});
return await runner.RunAsync(args);
