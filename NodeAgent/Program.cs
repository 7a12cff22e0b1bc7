using ClusterMonitor.Hosting.Links;
using ClusterMonitor.NodeAgent;
using ClusterMonitor.NodeAgent.Cli;

if (!SupportedPlatforms.Check(Console.Error))
{
    return ExitCodes.Failure;
}

// The agent has only one link per seed, so socket completions run inline on the polling thread. This avoids waking two more threads per
// message.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");

// With inline completions, .NET would otherwise start one polling thread per core.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", "1");
SystemTrustStore.Disable();

var context = ProgramContext.FromCurrentProcess(CliProgram.Name, TimeProvider.System, new Random());
args = JobCommand.NormalizeArguments(context, args, acceptsShortForm: true);
return await (OperatingSystem.IsWindows() ? WindowsProgram.RunAsync(context, args) : AgentCommand.Build(context).RunAsync(args))
    .ConfigureAwait(false);
