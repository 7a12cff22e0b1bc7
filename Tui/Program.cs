using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Tui;

// The thread that waits for the socket also reads it, instead of waking another. The runtime has no other switch.
Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
SystemTrustStore.Hide();
var context = ProgramContext.OfThisProcess("Tui", TimeProvider.System, new Random());
return await TuiCommand.Build(context).RunAsync(args).ConfigureAwait(false);
