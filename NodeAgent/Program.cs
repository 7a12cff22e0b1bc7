using ClusterMonitor.Hosting.Links;
using ClusterMonitor.NodeAgent;

// An agent has a link to each seed and no others: what arrives there is dealt with by the thread that hears of it, which need not wake two
// more.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");

// .NET would then start such a thread for each core of the machine.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", "1");
SystemTrustStore.Hide();

// The composition root: the real clock, dice and console.
var context = ProgramContext.OfThisProcess("NodeAgent", TimeProvider.System, new Random());
args = JobCommand.NormalizeArguments(context, args);
return await (OperatingSystem.IsWindows() ? WindowsProgram.RunAsync(context, args) : AgentCommand.Build(context).RunAsync(args))
    .ConfigureAwait(false);
