using ClusterMonitor.Client;
using ClusterMonitor.NodeAgent.Cli;
using ClusterMonitor.Seed.Host.Cli;

if (!SupportedPlatforms.Check(Console.Error))
{
    return ExitCodes.Failure;
}

var context = ProgramContext.FromCurrentProcess(CliProgram.Name, TimeProvider.System, new Random());
return await (OperatingSystem.IsWindows()
    ? WindowsSeedProgram.RunAsync(context, args, RunAsync)
    : RunAsync(PosixTimeZone.Apply(context), args));

static Task<int> RunAsync(ProgramContext context, string[] args) =>
    SeedCommands.Build(context).RunAsync(JobCommand.NormalizeArguments(context, args, acceptsShortForm: false));
