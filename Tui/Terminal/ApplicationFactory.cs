using System.Runtime.CompilerServices;
using Terminal.Gui.App;
using Terminal.Gui.Drivers;

namespace ClusterMonitor.Tui.Terminal;

/// <summary>Terminal.Gui accepts a custom component factory only through an internal constructor.</summary>
internal static class ApplicationFactory
{
    public static IApplication Create(IComponentFactory components) => (IApplication)Construct(components);

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    [return: UnsafeAccessorType("Terminal.Gui.App.ApplicationImpl, Terminal.Gui")]
    private static extern object Construct(IComponentFactory factory);
}
