using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Tui.Commands;

// Run socket completions inline to avoid a thread switch per read. The runtime only exposes this setting as an environment variable.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
SystemTrustStore.Disable();
var context = ProgramContext.FromCurrentProcess("Tui", TimeProvider.System, new Random());
return await TuiCommand.Build(context).RunAsync(args).ConfigureAwait(false);
