/// <summary>Lets <c>DOTNET_STARTUP_HOOKS</c> load this assembly into an unmodified seed. The runtime requires this name.</summary>
internal static class StartupHook
{
    public static void Initialize()
    {
    }
}
