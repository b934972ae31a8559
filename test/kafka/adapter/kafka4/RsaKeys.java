package mq;

import java.security.*;
import java.util.*;

/** Making RSA keys takes longer than most tests. The keys of one test differ, and the next test gets the same ones. */
public class RsaKeys {
    private static final List<KeyPair> made = new ArrayList<>();
    private static String test;
    private static int used;

    public static synchronized KeyPair next() throws NoSuchAlgorithmException {
        if (!Runner.current.equals(test)) used = 0;
        test = Runner.current;
        if (used == made.size()) {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(2048);
            made.add(generator.generateKeyPair());
        }
        return made.get(used++);
    }
}
