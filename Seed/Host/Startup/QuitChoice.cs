namespace ClusterMonitor.Seed.Host.Startup;

/// <summary>What happens to the seed when the user quits its dashboard. Each value is the exit code of the dashboard process.</summary>
internal enum QuitChoice
{
    Stop = ExitCodes.Success,
    RunInBackground = 3,
    InstallService = 4,
}
